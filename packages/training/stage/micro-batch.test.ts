import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobContext } from './job-context.ts';
import { microBatchOf, weightsOf } from './micro-batch.ts';

const context = {
  job: { model: { preprocessing: {} }, task: 'imageClassification', train: { classWeights: [0.5, 2, 3] } },
  manifest: { classes: ['a', 'b', 'c'], sets: { train: { ids: ['x', 'y', 'z'], labels: [0, 1, 2] } } },
} as unknown as JobContext;

test("a sample's loss weight is its class weight, or zero if the sample is padding or unreadable", () => {
  const refs = [2, 1, 0].map((index) => ({ set: 'train', index, view: 0 }) as const);
  const rows = { refs, present: [true, false, true], features: new Float32Array(4), microBatch: 4, epoch: 5 };
  const { labels, weights, sampleIds, epoch } = microBatchOf(context, rows, weightsOf(context));
  assert.deepEqual([labels, [...weights], sampleIds, epoch], [[2, 1, 0, 2], [3, 0, 0.5, 0], ['z', 'y', 'x'], 5]); // biome-ignore format: a table
  assert.deepEqual([...microBatchOf(context, rows).weights], [1, 0, 1, 0]);
});

test("a chat sample's loss weight is proportional to the length of its reply", () => {
  const weightOf = weightsOf({ job: { ...context.job, task: 'chat' }, usualWeight: 4 });
  assert.equal(weightOf({ kind: 'mask', width: 5, height: 1, classes: Uint8Array.of(0, 1, 1, 0, 1) }), 3 / 4);
});
