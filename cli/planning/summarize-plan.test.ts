// The output of `thaw plan` for stages whose blocks are ranked during the job.

import assert from 'node:assert/strict';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { planSummary } from './summarize-plan.ts';

/** The job with two clips of three crops for each sample of the test set. */
function withTestViews({ job, ...others }: PreparedJob): PreparedJob {
  const data = { ...job.data, testViews: { clips: 2, crops: 3 } };
  return { ...others, job: { ...job, data, output: { ...job.output, calibrate: 'none' } } };
}

test('the plan shows a minimum and maximum parameter count if the layers to unfreeze are chosen at run time', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 20 } });
  const schedule = { preset: 'auto', stages: undefined };
  const planned = (changes: object) =>
    prepareJob({
      jobText: aTinyJob({ spec: { train: { schedule, ...changes } } }),
      fileName: 'job.yaml',
      baseDir: folder,
      cacheDirectory: path.join(os.tmpdir(), 'none'),
    });
  const { stages, testViews } = planSummary(withTestViews(await planned({})));
  const [head, one, , all] = stages;
  assert.deepEqual(
    stages.map(({ ranked }) => ranked?.blocks),
    [undefined, 1, 2, 3],
  );
  assert.equal(one?.ranked?.measuredAfter, 'head');
  assert.deepEqual(one?.trainableLayers, head?.trainableLayers, 'only the head is sure');
  assert.ok((one?.ranked?.parametersMin ?? 0) < (one?.trainableParameters ?? 0));
  assert.equal(all?.ranked?.parametersMin, all?.trainableParameters, 'all three blocks are all there are');
  assert.deepEqual([one?.cacheBytes, one?.storedBefore, testViews?.cacheBytes], [0, false, 0]);
  assert.equal(one?.trainerBytesAtMin, all?.trainerBytesAtMin, 'the measurement differentiates every block');
  await assert.rejects(planned({ cutmix: { at: 'boundary' } }), /spec\.train\.cutmix\.at: .*boundary.*"ranked-1"/);
});

test('a stage summary has the trainable layers and the gradient traffic', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 20 } });
  const planned = async (trainers: object, train: object = {}) =>
    planSummary(
      await prepareJob({
        jobText: aTinyJob({ spec: { trainers, train } }),
        fileName: 'job.yaml',
        baseDir: folder,
        cacheDirectory: path.join(os.tmpdir(), 'none'),
      }),
    );
  const { data, model, stages } = await planned({ replicas: 1 });
  const [head, block] = stages;
  assert.deepEqual([data.samples, data.shards, data.classes], [{ train: 48, validation: 6, test: 6 }, 8, 3]);
  assert.ok(head && block);
  // 48 samples in micro-batches of 4 from each of 8 shards: two steps, of which one would hold 32.
  assert.deepEqual([head.stepsPerEpoch, head.epochsMax, head.stepsMax, head.globalBatch], [2, 3, 6, 32]);
  assert.equal(head.trainableParameters + head.frozenParameters, model.parameters);
  assert.equal(head.gradientBytes, 4 * head.trainableParameters);
  assert.ok(head.trainableParameters < block.trainableParameters);
  assert.deepEqual([head.learningRate, block.learningRate, head.brokerBytesPerStep], [0.02, 0.002, 0]);
  // Three trainers send seven gradients, of half the size where they are rounded to 16 bits.
  const [three] = (await planned({ replicas: 3 })).stages;
  assert.equal(three?.brokerBytesPerStep, 4 * head.gradientBytes);
  const [rounded] = (await planned({ replicas: 3 }, { gradientPrecision: 'int16' })).stages;
  assert.equal(rounded?.brokerBytesPerStep, 2 * head.gradientBytes);
  const [large] = (await planned({ replicas: 1 }, { microBatch: 100 })).stages;
  assert.deepEqual([large?.globalBatch, large?.stepsPerEpoch], [48, 1]);
});

test("the plan's time estimates scale inversely with the machine's speed", async (context) => {
  const baseDir = await temporaryFolder(context);
  await writeTinyJob(baseDir, { images: { classes: ['circle', 'square'], perClass: 4 } });
  const options = { jobText: aTinyJob(), fileName: 'job.yaml', baseDir, cacheDirectory: path.join(baseDir, 'cache') };
  const prepared = withTestViews(await prepareJob(options));
  const { usualTimes: _, ...untimed } = prepared.plan;
  const unknown = planSummary({ ...prepared, plan: untimed }, 4);
  assert.deepEqual([unknown.seconds, unknown.testViews?.seconds], [null, null]);
  const usualTimes = { stages: untimed.stages.map(() => ({ passSeconds: 10, shardSeconds: 1 })), testSeconds: 12 };
  const pace = { unit: 'token', ofSample: 16 };
  const windows = { train: 9, validation: 5, test: 4, ofSample: 3, seconds: 2 };
  const timed = { ...prepared, plan: { ...untimed, usualTimes, pace, windows } };
  const { seconds, testViews, stages, data } = planSummary(timed, 4);
  assert.equal(4 * (seconds ?? 0), planSummary(timed).seconds);
  const rows = 2 * 3 * data.samples.test;
  const cacheBytes = rows * (stages.at(-1)?.boundaryBytesPerSample ?? 0);
  assert.deepEqual(testViews, { clips: 2, crops: 3, rows, cacheBytes, seconds: 3 });
  assert.deepEqual([data.pace, data.windows], [pace, windows]);
});

test("the plan summary shows each stage's feature cache size, including augmented copies of the samples", async (context) => {
  const baseDir = await temporaryFolder(context);
  await writeTinyJob(baseDir, { images: { classes: ['circle', 'square'], perClass: 10 } });
  const jobText = aTinyJob({ spec: { data: { augment: [{ flip: {} }], views: 4 }, trainers: { replicas: 2 } } });
  const prepared = await prepareJob({
    jobText,
    fileName: 'job.yaml',
    baseDir,
    cacheDirectory: path.join(baseDir, 'cache'),
  });
  const { job, plan } = prepared;
  const limits = { maxDrop: 0.1, onExceed: 'rollback' } as const;
  const { data, oldTask, stages } = planSummary({
    ...prepared,
    job: { ...job, retention: { source: 'file:old', ...limits } },
    plan: {
      ...plan,
      samples: { ...plan.samples, retention: 30 },
      retention: { classes: 5, ...limits },
    },
  } as PreparedJob);
  assert.deepEqual([data.views, data.differentViews], [4, 2]);
  assert.deepEqual(data.classSamples[1], { class: 'square', train: 8, validation: 1, test: 1 });
  assert.deepEqual(oldTask, { source: 'file:old', samples: 30, classes: 5, ...limits });
  assert.deepEqual(
    stages.map(({ storedBefore }) => storedBefore),
    [false, true],
  );
  for (const { viewsMet, cacheBytes, boundaryBytesPerSample } of stages)
    assert.deepEqual([viewsMet, cacheBytes], [2, (2 * 16 + 2) * boundaryBytesPerSample]);
});
