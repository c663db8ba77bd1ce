import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noStatistics, type StageStatistics, type StatisticsLayout } from '@thaw/graph/stages/batch-statistics.ts';
import { checkStatistics, type MeasuredStage } from './check-statistics.ts';

const some: StatisticsLayout = { entries: [], length: 20 };

function aStage(
  batchNorm: 'train' | 'adapt',
  { microBatch = 16, ...changes }: Partial<MeasuredStage> & { microBatch?: number } = {},
): MeasuredStage {
  const statistics: StageStatistics = {
    moved: batchNorm === 'train' ? some : noStatistics,
    adapted: batchNorm === 'adapt' ? some : noStatistics,
  };
  const stage = { name: 'all', batchNorm, microBatch };
  return { stage, statistics, tensors: 9, shards: 4, trainSamples: 400, views: 1, ...changes };
}

test('batch normalization causes no warning if the micro-batches are large enough', () => {
  assert.deepEqual(checkStatistics(aStage('train')), []);
  assert.deepEqual(checkStatistics(aStage('adapt')), []);
});

test('a tiny training set causes no batch normalization warning if the statistics are frozen', () => {
  const statistics = { moved: noStatistics, adapted: noStatistics };
  assert.deepEqual(checkStatistics(aStage('train', { statistics, trainSamples: 4 })), []);
});

test('batch normalization on fewer than eight samples causes a warning', () => {
  const [warning, ...others] = checkStatistics(aStage('train', { microBatch: 6 }));
  assert.match(warning ?? '', /^stage "all" .* 5 samples/); // 100 in 17 steps
  assert.equal(others.length, 0);
});

test('the batch normalization warning states the size of the smallest shard if that is below eight samples', () => {
  const fewest = (trainSamples: number) =>
    checkStatistics(aStage('train', { trainSamples })).map(
      (warning) => /as (\d) samples.* 8 or more/.exec(warning)?.[1],
    );
  assert.deepEqual([8, 31, 32].map(fewest), [['2'], ['7'], []]);
});

test('a micro-batch of one sample causes no warning if batch normalization uses batchNorm: adapt', () => {
  assert.deepEqual(checkStatistics(aStage('adapt', { microBatch: 1, trainSamples: 4, views: 2 })), []);
});

for (const [what, stage, message] of [
  [
    'micro-batches of one sample',
    aStage('train', { microBatch: 2, trainSamples: 9 }),
    /one sample.*a larger microBatch/,
  ],
  ['a shard of one sample', aStage('adapt', { trainSamples: 5 }), /^batchNorm: found adapt.*one sample.*fewer shards$/],
  ['shards of one sample and an empty shard', aStage('adapt', { trainSamples: 3 }), /use fewer shards$/],
  [
    'too many channels',
    aStage('train', { statistics: { moved: { entries: [], length: 66_000 }, adapted: noStatistics } }),
    /found train for 33000 channels/,
  ],
] as const) {
  // biome-ignore format: a table
  test(`a stage that updates batch normalization statistics is rejected if it has ${what}`, () => {
    assert.throws(() => checkStatistics(stage), { code: 'JobInvalid', message, data: { field: 'batchNorm' } });
  });
}
