import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyEncoder } from '../../test/support/fixtures/tiny-pairs.ts';
import { textClassChanges } from '../../test/support/fixtures/tiny-texts.ts';
import { prepareJob } from './prepare-job.ts';

/** A job on pairs of texts of one letter, which are the same or not. */
async function preparing(context: TestContext, type: 'bert' | 'roberta') {
  const folder = await temporaryFolder(context);
  await writeTinyEncoder(folder, type);
  const letters = [...'abcdefghij'];
  const rows = letters.flatMap((one) =>
    letters.map((other) => `${one},${other},${one < other ? 'before' : 'behind'},${one.charCodeAt(0) / 2}`),
  );
  await writeFile(path.join(folder, 'pairs.csv'), ['premise,hypothesis,label,score', ...rows].join('\n'));
  const model = { ...(textClassChanges.model as Fields), source: `file:${type}` };
  const spec = { ...textClassChanges, model, data: { source: 'file:pairs.csv' } };
  const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  return (changes: Fields = {}) => prepareJob({ jobText: aTinyJob({ spec: { ...spec, ...changes } }), ...options });
}

/** The texts of a tokenizer that has a token for each byte, and `|` for the one that divides and ends them. */
async function firstRow({ manifest, dataRoot }: Awaited<ReturnType<typeof prepareJob>>): Promise<string> {
  const bytes = await readSampleFile(sampleFile(manifest, dataRoot, { set: 'train', index: 0 }));
  const ids = [...new Int32Array(Uint8Array.from(bytes).buffer)].filter((id) => id >= 0);
  return ids.map((id) => (id === 256 ? '|' : '.')).join('');
}

test('a BERT sentence-pair job adds separator tokens and token type embeddings', async (context) => {
  const prepare = await preparing(context, 'bert');
  const prepared = await prepare();
  assert.equal(await firstRow(prepared), '|.|.|');
  assert.deepEqual(prepared.job.model.preprocessing, { tokens: 16, hasPairs: true, hasBuckets: true });
  const types = prepared.graph.layers.find(({ kind }) => kind === 'TokenTypes');
  assert.deepEqual([types?.config.separator, types?.weights[0]?.shape], [256, [2, 8]]);
  const alone = await prepare({ data: { source: 'file:pairs.csv', columns: { text: 'hypothesis' } } });
  assert.ok(alone.graph.layers.every(({ kind }) => kind !== 'TokenTypes'));
  assert.deepEqual([await firstRow(alone), alone.job.model.preprocessing], ['|.|', { tokens: 16, hasBuckets: true }]);
});

test('a text regression job accepts sentence pairs', async (context) => {
  const prepare = await preparing(context, 'bert');
  const columns = { label: 'score' };
  const { manifest, graph, job } = await prepare({
    task: 'textRegression',
    data: { source: 'file:pairs.csv', columns },
    output: { metric: 'mae' },
  });
  assert.deepEqual([manifest.classes, job.model.preprocessing], [[], { tokens: 16, hasPairs: true, hasBuckets: true }]);
  assert.deepEqual(graph.layers.find(({ path }) => path === graph.output)?.outputShape, [1]);
});

test('a RoBERTa sentence-pair job puts two separator tokens between the sentences, and uses no token types', async (context) => {
  const prepared = await (await preparing(context, 'roberta'))();
  assert.equal(await firstRow(prepared), '|.||.|');
  assert.ok(prepared.graph.layers.every(({ kind }) => kind !== 'TokenTypes'));
});
