import assert from 'node:assert/strict';
import { appendFile, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { smallBucket } from '@thaw/datasets/remote/testing/small-bucket.ts';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeImages } from '../../../test/support/fixtures/tiny-images.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import {
  chatChanges,
  entityChanges,
  questionChanges,
  textChanges,
  textClassChanges,
  writeTinyChat,
  writeTinyEntities,
  writeTinyQuestions,
  writeTinyTexts,
} from '../../../test/support/fixtures/tiny-texts.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { readSavedDataset, saveDataset } from '../output/saved-dataset.ts';
import { aStoredRun } from '../testing/stored-run.ts';

const stoppedRun = (folder: string, spec: Fields = {}, more: Partial<PrepareOptions> = {}) =>
  aStoredRun(folder, aTinyJob({ spec }), more);

async function imageFolder(context: TestContext): Promise<string> {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { classes: ['circle', 'square'], perClass: 10 } });
  return folder;
}

const bytesOf = ({ manifest }: PreparedJob): Buffer => writeManifest(manifest);
const changeWarnings = ({ plan }: PreparedJob) =>
  (plan.warnings ?? []).filter((one) => one.includes('start a new run'));
const firstSample = ({ manifest, dataRoot }: PreparedJob) =>
  readSampleFile(sampleFile(manifest, dataRoot, { set: 'train', index: 0 }));

test('a resumed run keeps its samples and splits after files and classes are added, with a warning', async (context) => {
  const folder = await imageFolder(context);
  const { begun, resume } = await stoppedRun(folder);
  assert.deepEqual(changeWarnings(await resume()), []);
  await writeImages(path.join(folder, 'images'), { classes: ['stripes'], perClass: 10 });
  const shown: string[] = [];
  const again = await resume({ warn: (warning) => shown.push(warning) });
  assert.deepEqual([bytesOf(again), again.job, again.plan.reading], [bytesOf(begun), begun.job, begun.plan.reading]);
  assert.deepEqual([shown.length, changeWarnings(again)], [1, shown]);
});

test('a run resumes although the dataset can no longer be listed', async (context) => {
  const folder = await imageFolder(context);
  const { begun, resume, options } = await stoppedRun(folder);
  await writeFiles(folder, { 'images/empty/notes.bin': '' });
  await assert.rejects(prepareJob(options), { code: 'DataInvalid' });
  assert.deepEqual(bytesOf(await resume()), bytesOf(begun));
});

test('a run without a dataset summary resumes with the original samples after new images are added', async (context) => {
  const folder = await imageFolder(context);
  const { begun, resume, out } = await stoppedRun(folder);
  await rm(resultFiles(out).dataset, { recursive: true });
  await writeImages(path.join(folder, 'images'), { classes: ['stripes'], perClass: 10 });
  assert.deepEqual(bytesOf(await resume()), bytesOf(begun));
});

test('resuming fails with the file name if a sample was modified or deleted', async (context) => {
  const folder = await imageFolder(context);
  const { resume } = await stoppedRun(folder);
  const file = path.join(folder, 'images/square/003.png');
  await writeFile(file, (await readFile(file)).reverse());
  await assert.rejects(resume(), { code: 'OutputConflict', message: /square\/003\.png has been modified/ });
  await rm(file);
  await assert.rejects(resume(), { code: 'OutputConflict', message: /square\/003\.png is missing/ });
});

test('without its samples, a run can only be finished, and the error says so', async (context) => {
  const folder = await imageFolder(context);
  const { begun, resume } = await stoppedRun(folder);
  assert.equal((await resume({ finish: true })).plan.lacksSamples, undefined);
  await rm(path.join(folder, 'images'), { recursive: true });
  await assert.rejects(resume(), { code: 'SourceNotFound', message: /--finish still exports/ });
  const again = await resume({ finish: true });
  assert.match(again.plan.lacksSamples ?? '', /images/);
  assert.deepEqual(bytesOf(again), bytesOf(begun));
});

const line = (fields: object): string => `\n${JSON.stringify(fields)}\n`;
for (const [spec, write, file, added] of [
  [textChanges, null, 'texts/a/new.txt', 'One more text.'],
  [textClassChanges, null, 'texts/new/new.txt', 'One more text.'],
  [entityChanges, writeTinyEntities, 'names.jsonl', line({ text: 'Eve ran', entities: [[0, 3, 'NEW']] })],
  [chatChanges, writeTinyChat, 'chat.jsonl', line({ prompt: 'More?', completion: 'Yes' })],
  [questionChanges, writeTinyQuestions, 'questions.jsonl', line({ question: 'Who?', context: 'Eve', answer: 'Eve' })],
] as const) {
  test(`a ${spec.task} run resumes after its data has grown and the cache was deleted`, async (context) => {
    const folder = await temporaryFolder(context);
    await writeTinyTexts(folder);
    await write?.(folder);
    const { begun, resume, options } = await stoppedRun(folder, spec);
    const first = await firstSample(begun);
    await (file.includes('/') ? writeFiles(folder, { [file]: added }) : appendFile(path.join(folder, file), added));
    await rm(options.cacheDirectory, { recursive: true });
    const again = await resume();
    assert.equal(changeWarnings(again).length, 1);
    assert.deepEqual([again.job, again.questions, await firstSample(again)], [begun.job, begun.questions, first]);
    assert.deepEqual(again.plan.prompts, begun.plan.prompts);
  });
}

test('a run resumes after its dataset has both moved and grown', async (context) => {
  const folder = await imageFolder(context);
  const { begun, resume } = await stoppedRun(folder);
  await rename(path.join(folder, 'images'), path.join(folder, 'moved'));
  await writeImages(path.join(folder, 'moved'), { classes: ['stripes'], perClass: 10 });
  const again = await resume({ jobText: aTinyJob({ spec: { data: { source: 'file:moved' } } }) });
  assert.deepEqual([bytesOf(again), again.dataRoot], [bytesOf(begun), path.join(folder, 'moved')]);
});

const objects = (count: number, prefix = '') =>
  Object.fromEntries(
    Array.from({ length: count }, (_, i) => [`${prefix}${i % 2 ? 'cat' : 'dog'}/${i}.png`, `image ${i}`]),
  );

async function runOnBucket(context: TestContext, data = {}) {
  const s3 = { endpoint: await smallBucket(context, objects(20)) };
  return stoppedRun(await imageFolder(context), { data: { source: 's3://data', ...data } }, { s3 });
}

test('a resumed run skips the S3 objects that were deleted or replaced', async (context) => {
  const { begun, resume } = await runOnBucket(context, { maxBadSamples: 1 });
  const again = await resume({
    s3: { endpoint: await smallBucket(context, { ...objects(19), 'dog/4.png': 'IMAGE 4' }) },
  });
  const skipped = again.unavailable?.map(({ split, index }) => begun.manifest.sets[split]?.paths.at(index));
  assert.deepEqual([bytesOf(again), skipped?.sort()], [bytesOf(begun), ['cat/19.png', 'dog/4.png']]);
});

test('beyond data.maxBadSamples, resuming fails and names a deleted or replaced S3 object', async (context) => {
  const { resume } = await runOnBucket(context, { maxBadSamples: 0 });
  for (const [now, message] of [
    [objects(19), /s3:\/\/data\/cat\/19\.png is missing/],
    [{ ...objects(20), 'dog/4.png': 'IMAGE 4' }, /s3:\/\/data\/dog\/4\.png has been modified/],
  ] as const) {
    await assert.rejects(resume({ s3: { endpoint: await smallBucket(context, now) } }), {
      code: 'OutputConflict',
      message,
    });
  }
});

test("HTTP 403 from the dataset's bucket fails a normal resume, but does not fail a coordinator failover", async (context) => {
  const { begun, resume } = await runOnBucket(context);
  const s3 = { endpoint: `http://${await serveHttp(context, (_, response) => response.writeHead(403).end())}` };
  await assert.rejects(resume({ s3 }), { code: 'SourceNotFound', message: /403/ });
  const again = await resume({ s3, isFailover: true });
  assert.deepEqual([bytesOf(again), changeWarnings(again)], [bytesOf(begun), []]);
});

test('a run resumes after its dataset has moved and grown within its bucket', async (context) => {
  const { begun, resume, out } = await runOnBucket(context);
  const jobText = aTinyJob({ spec: { data: { source: 's3://data/moved' } } });
  const again = await resume({ jobText, s3: { endpoint: await smallBucket(context, objects(30, 'moved/')) } });
  await saveDataset(out, again);
  assert.deepEqual([bytesOf(again), (await readSavedDataset(out))?.remote?.root], [bytesOf(begun), 's3://data/moved']);
});

test('a resumed run on a bucket keeps its samples after objects are added', async (context) => {
  const { begun, resume } = await runOnBucket(context);
  const again = await resume({ s3: { endpoint: await smallBucket(context, objects(30)) } });
  assert.deepEqual(bytesOf(again), bytesOf(begun));
  const { paths, stamps } = again.manifest.sets.train;
  const read = await again.remote?.read({ path: paths.at(0) as string, stamp: stamps?.at(0) });
  assert.match(String(read), /^image \d+$/);
});
