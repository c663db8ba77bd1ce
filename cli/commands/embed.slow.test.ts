import assert from 'node:assert/strict';
import { cp, readdir, readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { openEmbeddingSet } from '@thaw/inference/embeddings/embedding-files.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { writeTinyTexts } from '../../test/support/fixtures/tiny-texts.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { embedCommand } from './embed.ts';
import { nearestCommand } from './nearest.ts';
import { predictCommand } from './predict.ts';

const commands = { embed: embedCommand, nearest: nearestCommand, predict: predictCommand };

async function thaw(cwd: string, name: keyof typeof commands, ...args: string[]): Promise<CapturedWorld> {
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  await commands[name](world).parseAsync([...args, '--engine', 'cpu'], { from: 'user' });
  return world;
}

async function vectorsIn(folder: string, name: string): Promise<Float32Array[]> {
  const set = await openEmbeddingSet(folder, name);
  return set.vectorsAt(Array.from({ length: set.count }, (_, row) => row));
}

it("thaw embed uses a trained classifier's penultimate-layer features as embeddings", async (context) => {
  const folder = await temporaryFolder(context);
  const { weights } = await writeTinyResult(folder);
  await writeFiles(folder, { 'broken.png': 'no picture' });
  await cp(path.join(folder, 'images/circle/003.png'), path.join(folder, 'copy.png'));
  const embedded = await thaw(folder, 'embed', 'out', 'images', 'broken.png', 'gone.png', '--out', 'sets/all.npy');
  assert.match(embedded.stdoutText(), /^30 embeddings .* \d+ in sets\/all\.npy, .* sets\/all\.ids\.jsonl\n$/);
  assert.match(embedded.stderrText(), /^gone\.png does not exist\nbroken\.png cannot be decoded.*\n2 of 32 could not/);
  assert.equal(embedded.status(), 1);

  const [vector = new Float32Array()] = await vectorsIn(folder, 'sets/all.npy');
  const [kernel, bias] = ['kernel', 'bias'].map((name) => weights.get(`head/output/${name}`)?.data ?? []);
  const logitOf = (unit: number): number =>
    vector.reduce((sum, value, i) => sum + value * (kernel?.[3 * i + unit] as number), bias?.[unit] as number);
  const predicted = await thaw(folder, 'predict', 'out', 'images/circle/000.png', '--json');
  const { circle, square } = JSON.parse(predicted.stdoutText()).probabilities;
  assert.ok(Math.abs(Math.log(circle / square) - (logitOf(0) - logitOf(1))) < 1e-3);

  const found = await thaw(folder, 'nearest', 'sets/all.npy', 'copy.png', './images/circle/003.png', '--top', '2');
  const [, second] = /^copy\.png\n {3}1\.000 {2}images\/circle\/003\.png\n(.*)\n\n/.exec(found.stdoutText()) ?? [];
  assert.ok(found.stdoutText().includes(`\n\nimages/circle/003.png\n${second}\n`), found.stdoutText());

  await rename(path.join(folder, 'out'), path.join(folder, 'moved'));
  const ask = (...more: string[]) => thaw(folder, 'nearest', 'sets/all.npy', 'copy.png', ...more);
  await assert.rejects(ask(), /all\.npy: .*: out: does not exist; .*--model/);
  assert.match((await ask('--model', 'moved')).stdoutText(), /1\.000/);
  await writeTinyResult(folder, {
    write: async (place) => void (await writeTinyModel(path.join(place, 'model'), { seed: 2 })),
  });
  await assert.rejects(ask(), /all\.npy: out has changed/);
  const ofSet = await thaw(folder, 'nearest', 'sets/all.npy', 'images/circle/003.png', 'a circle');
  assert.match(ofSet.stderrText(), /^a circle .* sets\/all\.npy; image .*text/);
  assert.match(ofSet.stdoutText(), /^images\/circle\/003\.png\n/);
});

it('a text embedding is the same regardless of the padding length', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const hostile = '<img src=x>\u001b[2J';
  const steps = ['Transformer', 'Pooling', 'Normalize'].map((type) => ({ type, path: type === 'Pooling' ? 'p' : '' }));
  await writeFiles(folder, {
    'a.jsonl': ['Short.', hostile, 'long '.repeat(9)]
      .map((text, id) => JSON.stringify({ id: `t${id}`, text }))
      .join('\n'),
    'bert/modules.json': JSON.stringify(steps),
    'bert/p/config.json': '{"pooling_mode": "mean"}',
    'bert/sentence_bert_config.json': '{"max_seq_length": 24}',
  });
  const embedded = await thaw(folder, 'embed', 'bert', 'a.jsonl', 'texts/calm/0.txt', '--out', 'a.parquet');
  assert.match(embedded.stderrText(), /^t2 has 44 tokens.* first 24; 1 more/);
  await thaw(folder, 'embed', 'bert', 'a.jsonl', '--out', 'short.npy', '--set', 'model.input.tokens=8');
  const [[padded = []], [short = []]] = [await vectorsIn(folder, 'a.parquet'), await vectorsIn(folder, 'short.npy')];
  assert.ok(Math.abs(Math.hypot(...padded) - 1) < 1e-6);
  assert.ok(padded.every((value, i) => Math.abs(value - (short[i] as number)) < 1e-5));

  const found = await thaw(folder, 'nearest', 'a.parquet', ' Short.', 't1', 'b.txt', '--json', '--page', 'near.html');
  const [typed, ofSet] = found
    .stdoutText()
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual([typed.nearest[0].id, typed.nearest[0].text, typed.nearest.length], ['t0', 'Short.', 4]);
  assert.deepEqual([ofSet.query, ofSet.nearest.length, found.status()], ['t1', 3, 1]);
  const page = await readFile(path.join(folder, 'near.html'), 'utf8');
  assert.ok(page.includes('&lt;img src=x&gt;') && !page.includes('<img') && page.includes('This is text 0.'));
  assert.ok(!(await thaw(folder, 'nearest', 'a.parquet', 't0')).stdoutText().includes('\u001b'));
});

it('thaw embed and thaw nearest reject bad arguments and inputs without writing any output', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  await writeTinyModel(path.join(folder, 'model'));
  await writeFiles(folder, { 'a/list.csv': 'text\nOne.\n', 'b/list.csv': 'text\nTwo.\n', 'mine.html': '' });
  const before = await readdir(folder);
  const cases = [
    [['bert', 'texts', '--out', 'a.csv'], /^--out: found a\.csv; .*\.npy or \.parquet$/],
    [['bertt', 'texts'], /^bertt: does not exist; .*did you mean bert\?$/],
    [['timm/resnet18', 'texts'], / hf:timm\/resnet18$/],
    [['bert', 'txets'], /no readable text/],
    [['bert', 'a/list.csv', 'b/list.csv'], /two samples .*"list\.csv:2"/],
    [['bert', 'texts', '--set', 'train.seed=2'], /^--set train\.seed=2: .*model\.input/],
    [['model', 'texts'], /^--set model\.input: found no preset/],
  ] as const;
  for (const [args, message] of cases)
    await assert.rejects(thaw(folder, 'embed', '--out', 'a.npy', ...args), { message });
  await assert.rejects(thaw(folder, 'nearest', 'a.npy', 'x', '--page', 'mine.html'), { code: 'OutputConflict' });
  assert.deepEqual(
    (await readdir(folder)).filter((name) => name !== 'cache'),
    before,
  );
});
