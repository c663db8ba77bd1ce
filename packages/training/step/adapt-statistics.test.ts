import assert from 'node:assert/strict';
import { test } from 'node:test';
import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import { sumVectors } from '@thaw/common/wire/frames/announcement.ts';
import type { StatisticsLayout } from '@thaw/graph/stages/batch-statistics.ts';
import type { SampleRef } from '../cache/level.ts';
import type { StepContribution } from '../collective/collective.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { type AdaptWork, adaptStatistics } from './adapt-statistics.ts';

const adapted: StatisticsLayout = {
  entries: [
    {
      path: 'bn',
      mean: 'bn/moving_mean',
      variance: 'bn/moving_variance',
      channels: 1,
      offset: 0,
      valuesPerSample: 1,
      momentum: 0.9,
      epsilon: 1e-3,
    },
  ],
  length: 2,
};

/** The one value of each sample, by shard; null stands for a sample that cannot be read. */
type Values = readonly (readonly (number | null)[])[];

function momentsOf(values: readonly number[]): Float32Array {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return Float32Array.of(mean, values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length);
}

/** Adapts before step 7, in epoch 2 and stage 1, and records the reads and calls. */
function adapting(values: Values, { views = 1, check = (_revision: number): void => {} } = {}) {
  const all = values.flat();
  let rows = 0;
  const shards = values.map(({ length }) => Uint32Array.from({ length }, () => rows++));
  const board = progressBoard(newBoardBuffer());
  const did: string[] = [];
  const loaded: { readonly refs: readonly SampleRef[]; readonly following: readonly SampleRef[] }[] = [];
  const moments = (input: Float32Array, present: readonly boolean[]) =>
    momentsOf([...input].filter((_, row) => present[row]));
  const dispose = () => did.push(`dispose after ${board.get('done')} of ${board.get('total')} in ${board.phase()}`);
  const exchange = async ({ step, shards: local }: StepContribution) => {
    did.push(`step ${step} in ${board.phase()}, with weights ${local.map(({ weight }) => weight)}`);
    return {
      count: local.reduce((sum, { count }) => sum + count, 0),
      statistics: sumVectors(local.map(({ statistics = new BigInt64Array(0) }) => statistics)),
    };
  };
  const loadBlock = async (refs: readonly SampleRef[], following: readonly SampleRef[]) => {
    loaded.push({ refs, following });
    return {
      input: Float32Array.from(refs, ({ index }) => all[index] ?? 0),
      present: refs.map(({ index }) => all[index] !== null),
    };
  };
  const one = (value: number) => ({ shape: [1], data: Float32Array.of(value) });
  const work = {
    directive: { stage: 1, epoch: 2, firstStep: 7 },
    generation: { shardOwners: shards.map(() => 0) },
    rank: 0,
    revision: 9,
    context: {
      job: { task: 'imageClassification', train: { seed: 3 }, data: { views, augment: [] } },
      manifest: { sets: { train: { ids: all.map((_, i) => `sample ${i}`) } } },
      graph: { layers: [] },
      source: new Map([
        ['bn/moving_mean', one(0)],
        ['bn/moving_variance', one(1)],
      ]),
      shards,
    },
    runtime: { stage: { name: 'head' }, statistics: { adapted }, loadBlock },
    collective: { exchange },
    link: { board, check, interruptible: (result: Promise<unknown>) => result },
    model: { momentsProgram: () => ({ moments, dispose }) },
  };
  return { found: adaptStatistics(work as unknown as AdaptWork), did, loaded, shards };
}

const adaptedTo = async (...values: Values): Promise<number[]> => [...(await adapting(values).found)];
const zeros = (length: number): number[] => Array<number>(length).fill(0);

test('adapted batch norm statistics cover only the readable samples of all shards', async () => {
  // Of 0, 3 and 3 the mean is 2, and the variance (4 + 1 + 1) / 3.
  assert.deepEqual(await adaptedTo([0, null], [3, 3]), [2, 2]);
  assert.deepEqual(await adaptedTo([null, null], [0, 3, 3]), [2, 2]);
});

test('batch norm statistics are re-estimated from every augmented view of every training sample', async () => {
  const { found, did, loaded, shards } = adapting([[null, ...zeros(34)], zeros(3)], { views: 2 });
  await found;
  const expected = shards.flatMap((rows, shard) => {
    const order = epochOrder({ seed: 3, epoch: 2, shard, rows });
    return [0, 1].flatMap((view) => Array.from(order, (index) => ({ set: 'train', index, view })));
  });
  assert.deepEqual(
    loaded.flatMap(({ refs }) => refs),
    expected,
  );
  assert.deepEqual(
    loaded.map(({ refs }) => refs.length),
    [23, 23, 24, 6],
  );
  assert.deepEqual(did, ['dispose after 76 of 76 in features', 'step 6 in exchange, with weights 68,6']);
});

test('batch norm adaptation prefetches a bounded number of upcoming samples', async () => {
  const { found, loaded } = adapting([zeros(18 * 32)]);
  await found;
  assert.deepEqual(
    loaded.map(({ following }) => following.length / 32),
    [16, ...Array(17).keys()].sort((a, b) => b - a),
  );
  assert.deepEqual(loaded[0]?.following[0], loaded[1]?.refs[0]);
});

test('batch norm adaptation accepts very large activations but rejects overflow and NaN', async () => {
  const far = (value: number) => adapting([Array<number>(32).fill(value)], { views: 4 }).found;
  assert.deepEqual([...(await far(2 ** 16))], [2 ** 16, 0]);
  for (const value of [3 * 2 ** 16, Number.NaN]) {
    await assert.rejects(far(value), {
      code: 'NonFinite',
      message: /^stage "head", adapting .* bn .*NaN/,
      data: { stage: 1, step: 7 },
    });
  }
});

test('a canceled batch norm adaptation stops before the all-reduce and frees its resources', async () => {
  const { found, did } = adapting([zeros(3)], { check: (revision) => assert.fail(`${revision} is superseded`) });
  await assert.rejects(found, /9 is superseded/);
  assert.deepEqual(did, ['dispose after 0 of 3 in features']);
});

test('batch norm adaptation fails if no training sample is readable', async () => {
  await assert.rejects(adaptedTo([null], [null, null]), {
    code: 'TooManyBadSamples',
    message: /^stage "head", adapting .*no sample/,
  });
});
