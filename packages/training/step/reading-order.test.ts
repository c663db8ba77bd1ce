import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchPosition } from '@thaw/schedule/rounds.ts';
import { refs } from '../cache/testing/two-boundaries.ts';
import { listedFrom, samplesAfter } from './reading-order.ts';

/** Steps 3 to 5 on shards 1 and 2. A micro-batch is the sample 10 x shard + step, and the samples 7 to 9 follow. */
function orderAfter(localSteps: number, count: number, current?: BatchPosition): string {
  const epoch = {
    directive: { firstStep: 3, lastStep: 5 },
    runtime: { stage: { localSteps } },
    shards: [1, 2],
    batchesOf: ([shard = 0]: readonly number[]) => ({ cached: (step: number) => refs(10 * shard + step) }),
    afterEpoch: listedFrom(refs(6, 7), 1, listedFrom(refs(8, 9), 0)),
  };
  return samplesAfter(
    epoch,
    current,
  )(count)
    .map(({ index }) => index)
    .join(' ');
}

test('the reading order continues across shards, rounds and epochs', () => {
  assert.equal(orderAfter(1, 99), '13 23 14 24 15 25 7 8 9');
  assert.equal(orderAfter(2, 99), '13 14 23 24 15 25 7 8 9');
  assert.equal(orderAfter(2, 4, { step: 3, shard: 1 }), '14 23 24 15');
  assert.equal(orderAfter(2, 4, { step: 4, shard: 2 }), '15 25 7 8');
  assert.equal(orderAfter(1, 1, { step: 5, shard: 2 }), '7');
});
