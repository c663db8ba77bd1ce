import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EpochRecord } from '@thaw/tasks/evaluation/measurements.ts';
import { aStage } from '../../testing/builders.ts';
import { epochRecordsPerStageMax, retainedEpochs } from './epoch-history.ts';

const epochs = (count: number): EpochRecord[] =>
  Array.from({ length: count }, (_, epoch) => ({ epoch }) as EpochRecord);

test('a long stage keeps only the records of its newest epochs and its best epoch', () => {
  const plan = (stages: number) => ({ stages: Array.from({ length: stages }, () => aStage()) });
  const kept = (count: number, best: number, stages = 1) =>
    retainedEpochs(epochs(count), best, plan(stages)).map(({ epoch }) => epoch);
  assert.equal(kept(epochRecordsPerStageMax, 0).length, epochRecordsPerStageMax);
  const long = kept(40, 3);
  assert.deepEqual([long.length, long[0], long[1], long.at(-1)], [30, 3, 11, 39]);
  assert.deepEqual(kept(40, 39).slice(0, 1), [10]);
  // 450 records of 64 stages are seven each; with very many stages two are left.
  assert.deepEqual([kept(40, 0, 64).length, kept(40, 0, 450)], [7, [0, 39]]);
});
