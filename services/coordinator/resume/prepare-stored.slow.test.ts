import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { changesBetween } from '@thaw/job/corrections.ts';
import type { PrepareOptions } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeImages } from '../../../test/support/fixtures/tiny-images.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { textClassChanges, writeTinyTexts } from '../../../test/support/fixtures/tiny-texts.ts';
import { storeArtifacts } from '../store-artifacts.ts';
import { aStoredRun } from '../testing/stored-run.ts';

async function imageRun(context: TestContext, spec: Fields = {}, startedAs: Partial<PrepareOptions> = {}) {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { classes: ['circle', 'square'], perClass: 10 } });
  return { folder, ...(await aStoredRun(folder, aTinyJob({ spec }), {}, startedAs)) };
}

const asStored = ({ job, jobDigest, graph }: PreparedJob) => JSON.parse(JSON.stringify({ job, jobDigest, graph }));

/** A run whose defaults for the batch, the head and the split were not today's. */
const runWithOtherDefaults = (context: TestContext) =>
  imageRun(
    context,
    { train: { microBatch: undefined } },
    {
      set: [
        'train.microBatch=6',
        'model.head=[{flatten: {}}, {dense: {units: 3}}]',
        'data.split={train: 0.4, validation: 0.3, test: 0.3}',
      ],
    },
  );

test('a resumed run has its stored job, model and samples, whatever the defaults are today', async (context) => {
  const { begun, resume, artifacts, blobs } = await runWithOtherDefaults(context);
  const again = await resume();
  assert.deepEqual(asStored(again), asStored(begun));
  assert.deepEqual((await storeArtifacts(again, { blobs })).artifacts, artifacts);
  assert.deepEqual([again.plan.stages, again.plan.samples], [begun.plan.stages, begun.plan.samples]);
});

test('a correction changes only its own value, whatever the defaults are today', async (context) => {
  const { begun, resume } = await runWithOtherDefaults(context);
  const again = await resume({ set: ['train.gradientClip.norm=2', 'trainers.replicas=3', 'defaults=5'] });
  assert.deepEqual(changesBetween(begun.job, again.job), [
    { field: 'train.gradientClip', from: null, to: { norm: 2 } },
  ]);
  assert.deepEqual([again.job.train.microBatch, again.job.trainers.replicas], [6, 3]);
  assert.notEqual(again.jobDigest, begun.jobDigest);
});

test("an edit may spell out the run's own value, but not today's default", async (context) => {
  const { begun, resume } = await runWithOtherDefaults(context);
  assert.equal((await resume({ set: ['train.microBatch=6'] })).jobDigest, begun.jobDigest);
  await assert.rejects(resume({ set: ['train.microBatch=16'] }), /found train\.microBatch 16; expected 6;/);
});

for (const [setting, found] of [
  ['train.seed=8', 'train.seed 8; expected 7'],
  ['train.schedule.stages[0].l2sp=0.5', 'train.schedule.stages.0.l2sp 0.5; expected'],
  ['trainers.threads=2', 'trainers.threads 2; expected 1'],
  ['trainers.products=bfloat16', 'trainers.products "bfloat16"; expected unset'],
  ['output.weights=last', 'output.weights "last"; expected "best"'],
  ['output.calibrate=temperature', 'output.calibrate "temperature"; expected "none"'],
  ['data.ignore=["**/000.png"]', 'data.ignore ["**/000.png"]; expected unset'],
] as const) {
  test(`a resume with ${setting} is refused, and the error names the field`, async (context) => {
    const { resume } = await imageRun(context, { trainers: { engine: 'tensorflow' } });
    await assert.rejects(resume({ set: [setting] }), (error: Error & { code: string }) => {
      assert.ok(error.message.includes(`the job has changed: found ${found}`), error.message);
      return error.code === 'OutputConflict';
    });
  });
}

test('a resume with another pretrained model is refused', async (context) => {
  const { resume, folder } = await imageRun(context);
  const [name] = (await readdir(path.join(folder, 'model'))).filter((one) => one.endsWith('.bin'));
  const file = path.join(folder, 'model', name as string);
  await writeFile(file, (await readFile(file)).fill(0, 0, 4));
  await assert.rejects(resume(), { code: 'OutputConflict', message: /the model .* has changed: found sha256:/ });
});

test('a run that has lost its graph and manifest resumes only if its job file still gives them', async (context) => {
  const { begun, resume, out, folder } = await imageRun(context);
  await rm(resultFiles(out).blobs, { recursive: true });
  assert.deepEqual(asStored(await resume()), asStored(begun));
  await writeImages(path.join(folder, 'images'), { classes: ['stripes'], perClass: 10 });
  await assert.rejects(resume(), { code: 'OutputConflict', message: /lost its list of samples.* Thaw \d+\.\d+/ });
});

test('a run that started without TensorFlow resumes on wasm, even if TensorFlow is now available', async (context) => {
  const { resume } = await imageRun(context, { trainers: { engine: undefined } }, { hasTensorflow: false });
  assert.equal((await resume()).job.trainers.engine, 'wasm');
});

test('a run resumes with its original hub commit after the branch has moved', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const bert = path.join(folder, 'bert');
  const files = await Promise.all(
    (await readdir(bert)).map(async (name) => [name, await readFile(path.join(bert, name))]),
  );
  const hub = await smallHub(Object.fromEntries(files));
  context.after(hub.close);
  const spec = { ...textClassChanges, model: { ...(textClassChanges.model as Fields), source: 'hf:owner/net' } };
  const { resume } = await aStoredRun(folder, aTinyJob({ spec }), { hub: { endpoint: hub.endpoint } });
  hub.commit = 'b'.repeat(40);
  assert.equal((await resume()).pretrained?.commit, 'a'.repeat(40));
});
