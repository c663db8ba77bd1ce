import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decisiveFields } from '../job-digest.ts';
import type { JobFacts } from '../job-facts.ts';
import { parseJobFile } from '../parse.ts';
import { type Overrides, resolveJob } from '../resolve.ts';

/** Resolves a job for V-JEPA 2 with this many training clips. `set` is as on the command line. */
function resolved(samples: number, set: readonly string[] = [], overrides: Overrides = {}, usualRate = 1e-4) {
  const text = "task: videoClassification\nmodel: {source: 'hf:a/b'}\ndata: {source: 'file:clips'}";
  const facts: JobFacts = {
    labels: { names: ['a', 'b'], values: new Uint32Array(samples) },
    defaultCut: 'norm',
    features: [16, 1024],
    usualHead: [{ attentivePooling: { heads: 16 } }],
    usualRate,
    samples: { settings: {}, augment: [], warnings: [] },
    adaptedLayers: ['**'],
    blocks: 24,
    microBatchMax: 8,
    isTransformer: true,
    format: 'imageFolder',
    hasTensorflow: true,
  };
  return resolveJob(parseJobFile(text, 'job.yaml', set), facts, overrides);
}

const lastBlocks = 'train.schedule.preset=last-blocks';
const adapters = 'model.adapters.rank=8';

for (const [samples, shards, head, block] of [
  [19_999, 8, [8, 1e-4, undefined], [8, 1e-5, undefined]],
  [20_000, 16, [16, 2e-4, undefined], [8, 1.4e-5, 8]],
  [200_000, 32, [32, 1.2e-3, undefined], [8, 2e-5, 32]],
  [2_000_000, 64, [32, 1.7e-3, undefined], [8, 2e-5, 32]],
] as const) {
  test(`a dataset of ${samples} samples defaults to ${shards} shards, with training defaults scaled to its size`, () => {
    const { data, stages } = resolved(samples, [lastBlocks]);
    assert.equal(data.shards, shards);
    assert.deepEqual(
      stages.map((stage) => [stage.microBatch, stage.learningRate, stage.localSteps]),
      [head, block, block],
    );
    assert.deepEqual(stages[0], resolved(samples).stages[0], 'the cached head of a job without a preset is reused');
  });
}

test('the default hyperparameters for a large dataset do not depend on the number of trainers or GPUs', () => {
  const job = resolved(200_000, [lastBlocks]);
  const other = resolved(200_000, [lastBlocks, 'trainers.gpus=1'], {
    trainers: 64,
  });
  assert.deepEqual(decisiveFields(other), decisiveFields(job));
  assert.equal(job.trainers.autoscaleMax, 8);
});

for (const setting of [
  'data.shards=8',
  'train.ema.decay=0.99',
  'model.head=[{flatten: {}}]',
  'task=languageModeling',
]) {
  test(`default hyperparameters are not scaled up for a large dataset if the job sets ${setting}`, () => {
    assert.deepEqual(resolved(200_000, [setting]), resolved(200_000, [setting, 'data.shards=8']));
    assert.equal(resolved(200_000, [setting]).data.shards, 8);
  });
}

test('a job with adapters gets more shards by default on a large dataset, but not a higher learning rate', () => {
  for (const [task, localSteps] of [
    ['videoClassification', 4],
    ['languageModeling', undefined],
  ] as const) {
    const { data, stages } = resolved(200_000, [adapters, `task=${task}`]);
    assert.deepEqual([data.shards, stages[0]?.learningRate, stages[0]?.localSteps], [32, 1e-4, localSteps]);
  }
});

test('adapters keep a default learning rate of 0.001 on large datasets, except in long rounds', () => {
  const ratesOf = (...set: string[]) =>
    [19_999, 20_000, 320_000].map((samples) => resolved(samples, [adapters, ...set], {}, 1e-3).stages[0]?.learningRate);
  assert.deepEqual(ratesOf(), [1e-3, 1e-3, 1e-3]);
  assert.deepEqual(ratesOf('train.localSteps=64'), [1e-3, 6e-4, 3e-4]);
});

test('a large dataset gets the same default shard count whatever the number of local steps between syncs', () => {
  const roundsOf = (...set: string[]) => {
    const { data, stages } = resolved(200_000, [lastBlocks, ...set]);
    return [data.shards, stages[1]?.localSteps];
  };
  assert.deepEqual(roundsOf('train.localSteps=1'), [32, undefined]);
  assert.deepEqual(roundsOf('train.localSteps=4'), [32, 4]);
});

const written = (fields: string) =>
  `train.schedule.stages=[{name: head, trainable: [head/**], epochs: 1${fields}}, {name: all, trainable: ["**"], epochs: 2${fields}}]`;

for (const [setting, head, unfrozen] of [
  [[written('')], [32, 4e-4, 0, undefined], [8, 2e-4, 0, 32]],
  [[written(', learningRate: 0.00123, warmup: 900')], [32, 0.00123, 900, undefined], [8, 0.00123, 900, 32]],
  [[written(', microBatch: 4, localSteps: 2')], [4, 2e-4, 0, 2], [4, 2e-4, 0, 2]],
  [
    [lastBlocks, 'train.optimizer.adamw.learningRate=0.001'],
    [32, 1e-3, 0, undefined],
    [8, 1e-4, 0, 32],
  ],
] as const) {
  test(`a large dataset keeps the defaults that the job does not set: ${setting.at(-1)}`, () => {
    const { data, stages } = resolved(200_000, setting);
    const values = stages.map((stage) => [stage.microBatch, stage.learningRate, stage.warmupSteps, stage.localSteps]);
    assert.deepEqual([data.shards, ...values.slice(0, 2)], [32, head, unfrozen]);
  });
}

test('train.microBatch sets every stage, and keeps the shards', () => {
  const { data, stages } = resolved(200_000, [lastBlocks, 'train.microBatch=4']);
  assert.deepEqual([data.shards, ...stages.map(({ microBatch }) => microBatch)], [32, 4, 4, 4]);
});

test('rounds are shorter with smaller micro-batches', () => {
  const roundsOf = (size: number) => resolved(200_000, [lastBlocks, `train.microBatch=${size}`]).stages[1]?.localSteps;
  assert.deepEqual([2, 3, 8].map(roundsOf), [8, 8, 32]);
});
