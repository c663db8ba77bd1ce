import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeImages } from '../../test/support/fixtures/tiny-images.ts';
import { writeShapes } from '../../test/support/fixtures/tiny-shapes.ts';
import { writeTinyQuestions, writeTinyTexts } from '../../test/support/fixtures/tiny-texts.ts';
import { runThaw } from '../../test/support/thaw-process.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { initCommand, initJob } from './init.ts';

/** Runs `thaw init` in this process, and returns its stderr. */
async function init(cwd: string, data: string): Promise<string> {
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  await initCommand(world).parseAsync([data], { from: 'user' });
  return world.stderrText();
}

test('thaw init infers the task and data source from a dataset', async (context) => {
  const cwd = await temporaryFolder(context);
  await writeImages(path.join(cwd, 'My photos: 2'), { perClass: 2 });
  await writeShapes(cwd, 3);
  await writeTinyTexts(cwd);
  await writeTinyQuestions(cwd);
  for (const [folder, file, task, source] of [
    ['My photos: 2', 'my-photos-2.yaml', 'imageClassification', 'file:My photos: 2'],
    ['shapes', 'shapes.yaml', 'objectDetection', 'file:shapes'],
    ['texts', 'texts.yaml', 'textClassification', 'file:texts'],
    ['questions.jsonl', 'questions.yaml', 'questionAnswering', 'file:questions.jsonl'],
    ['texts/calm', 'calm.yaml', 'languageModeling', 'file:texts/calm'],
  ] as const) {
    await init(cwd, folder);
    const text = await readFile(path.join(cwd, file), 'utf8');
    const { spec } = parseJobFile(text, file).job;
    assert.deepEqual([spec.task, spec.data.source], [task, source]);
  }
});

test('thaw init writes the detected columns of a CSV file to the job', async (context) => {
  const cwd = await temporaryFolder(context);
  const rows = Array.from({ length: 12 }, (_, i) => `${i},"a sentence, number ${i}",${i % 3 ? 'calm' : 'loud'}`);
  await writeFile(path.join(cwd, 'said.csv'), `nr,what it says,kind\n${rows.join('\n')}\n`);
  await init(cwd, 'said.csv');
  const { spec } = parseJobFile(await readFile(path.join(cwd, 'said.yaml'), 'utf8'), 'said.yaml').job;
  assert.deepEqual([spec.task, spec.data.source], ['textClassification', 'file:said.csv']);
  assert.deepEqual(spec.data.columns, { text: 'what it says', label: 'kind' });
  await writeImages(path.join(cwd, 'photos'), { perClass: 3 });
  const files = await readdir(path.join(cwd, 'photos'), { recursive: true });
  const images = files
    .filter((file) => file.endsWith('.png'))
    .map((file, i) => `${i},photos/${file},${path.dirname(file)}`);
  await writeFile(path.join(cwd, 'taken.csv'), `nr,picture,what\n${images.join('\n')}\n`);
  await init(cwd, 'taken.csv');
  const taken = parseJobFile(await readFile(path.join(cwd, 'taken.yaml'), 'utf8'), 'taken.yaml').job.spec;
  assert.deepEqual([taken.task, taken.data.columns], ['imageClassification', { path: 'picture', label: 'what' }]);
  await writeFile(path.join(cwd, 'numbers.csv'), 'a,b\n1,2\n3,4\n');
  await assert.rejects(init(cwd, 'numbers.csv'), { code: 'DataInvalid', message: /numbers\.csv: found columns a, b;/ });
});

test("thaw init sets the data.split.group option to the CSV column that identifies each clip's recording", async (context) => {
  const cwd = await temporaryFolder(context);
  const rows = Array.from(
    { length: 60 },
    (_, i) => `${i}.mp4;${i === 7 ? '' : i % 3 ? 'run' : 'jump'};R${i >> 2};${i & 1}`,
  );
  const files = Array.from({ length: 59 }, (_, i) => writeFile(path.join(cwd, `${i}.mp4`), ''));
  await Promise.all([
    ...files,
    writeFile(path.join(cwd, 'films.csv'), `file;action;Aufnahme;foot\n${rows.join('\n')}\n;;;0\n`),
  ]);
  const stderr = await init(cwd, 'films.csv');
  assert.match(stderr, /found 58 clips in 2 classes/);
  assert.match(stderr, /"Aufnahme" .*data\.split\.group/);
  assert.match(stderr, /2 of 60 .*1 is missing \(59\.mp4; searched .*\), .*\(7\.mp4/);
  const { data } = parseJobFile(await readFile(path.join(cwd, 'films.yaml'), 'utf8'), 'films.yaml').job.spec;
  assert.deepEqual([data.columns, data.split.group], [{ path: 'file', label: 'action' }, 'Aufnahme']);
  await assert.rejects(init(cwd, 'film.csv'), { code: 'SourceNotFound', message: /^film\.csv: .* films\.csv\?/ });
});

test('thaw init creates a chat fine-tuning job from a JSONL file of conversations', async (context) => {
  const cwd = await temporaryFolder(context);
  const lines = (count: number): string[] =>
    Array.from({ length: count }, (_, i) => JSON.stringify({ prompt: `Who is ${i}?`, completion: `Ada ${i}.` }));
  for (const [name, count, shards] of [
    ['few', 100, 4],
    ['many', 5000, undefined],
  ] as const) {
    await writeFile(path.join(cwd, `${name}.jsonl`), lines(count).join('\n'));
    await init(cwd, `${name}.jsonl`);
    const { spec } = parseJobFile(await readFile(path.join(cwd, `${name}.yaml`), 'utf8'), `${name}.yaml`).job;
    assert.deepEqual([spec.task, spec.data.shards, spec.model.adapters?.rank], ['chat', shards, 8]);
  }
  for (const [wrong, found] of [
    ['{"messages": [{"role": ', /wrong\.jsonl:3: .*not a sample/],
    ['{"prompt": "Who?"}', /wrong\.jsonl:3: .*prompt, .*not a conversation/],
  ] as const) {
    await writeFile(path.join(cwd, 'wrong.jsonl'), lines(5).with(2, wrong).join('\n'));
    assert.match((await runThaw(['run', 'wrong.jsonl', '--set', 'data.maxBadSamples=0'], { cwd })).stderr, found);
  }
  await writeFile(path.join(cwd, 'other.jsonl'), '{"height": 1, "weight": 2}\n');
  await assert.rejects(init(cwd, 'other.jsonl'), { code: 'DataInvalid', message: /other\.jsonl: .*--task/ });
  assert.deepEqual((await readdir(cwd)).filter((name) => name.endsWith('.yaml')).sort(), [
    'few.yaml',
    'many.yaml',
    'wrong.yaml',
  ]);
});

test('thaw run rejects an empty folder as a dataset', async (context) => {
  const cwd = await temporaryFolder(context);
  await mkdir(path.join(cwd, 'empty'));
  const { status, stderr } = await runThaw(['run', 'empty'], { cwd });
  assert.equal(status, 1);
  assert.match(stderr, /\[DataInvalid\] .*empty: found nothing/);
  const mistyped = await runThaw(['data', 'check', '--lsit'], { cwd });
  assert.match(
    mistyped.stderr,
    /^error: unknown option '--lsit'\n\(Did you mean --list\?\)\n+\(see thaw data check --help\)\n$/,
  );
});

test('thaw init uses the label column given with --set if a CSV file has several candidate columns', async (context) => {
  const cwd = await temporaryFolder(context);
  const rows = Array.from({ length: 12 }, (_, i) => `${i}.png,${i % 2},${i % 3}`);
  await writeFile(path.join(cwd, 'shots.csv'), `path,side,kind\n${rows.join('\n')}\n`);
  for (const i of rows.keys()) await writeFile(path.join(cwd, `${i}.png`), `${i}`);
  await assert.rejects(init(cwd, 'shots.csv'), { code: 'DataInvalid', message: /"side", "kind"/ });
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  const { file } = await initJob(world, 'shots.csv', { set: ['data.columns.label=kind'] });
  assert.equal(parseJobFile(await readFile(file, 'utf8'), file).job.spec.data.columns?.label, 'kind');
});
