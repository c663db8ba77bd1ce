import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stepsPerEpoch } from '@thaw/schedule/steps.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { epochOrder, microBatchRows, viewOf, viewStream } from './epoch-order.ts';

test('an epoch splits a shard into batches of nearly equal size that contain every sample once', () => {
  const sizes = fc.record({ length: fc.integer({ min: 1, max: 300 }), microBatch: fc.integer({ min: 1, max: 40 }) });
  fc.assert(
    fc.property(sizes, fc.nat(5), ({ length, microBatch }, epoch) => {
      const rows = Uint32Array.from({ length }, (_, i) => 1000 + i);
      const order = epochOrder({ seed: 1, epoch, shard: 0, rows });
      const steps = stepsPerEpoch([length], microBatch);
      const batches = Array.from({ length: steps }, (_, stepInEpoch) =>
        microBatchRows({ order, stepInEpoch, stepsPerEpoch: steps }),
      );
      assert.deepEqual(
        batches.flatMap((batch) => [...batch]).sort((a, b) => a - b),
        [...rows],
      );
      const counts = batches.map((batch) => batch.length);
      assert.ok(Math.max(...counts) <= microBatch && Math.max(...counts) - Math.min(...counts) <= 1);
    }),
  );
});

test('the sample order depends on the seed, epoch and shard', () => {
  const rows = Uint32Array.from({ length: 50 }, (_, i) => i);
  const base = { seed: 1, epoch: 0, shard: 0, rows };
  const orders = [base, { ...base, seed: 2 }, { ...base, epoch: 1 }, { ...base, shard: 1 }].map((o) =>
    epochOrder(o).join(),
  );
  assert.equal(new Set(orders).size, orders.length);
  assert.equal(epochOrder(base).join(), orders[0]);
});

test('each epoch uses the next augmented variant of a sample, wrapping around after the last', () => {
  assert.deepEqual(
    [0, 1, 2, 3, 4].map((epoch) => viewOf(epoch, 3)),
    [0, 1, 2, 0, 1],
  );
  const streams = [
    viewStream(1, 0, 'a'),
    viewStream(1, 0, 'a'),
    viewStream(2, 0, 'a'),
    viewStream(1, 1, 'a'),
    viewStream(1, 0, 'b'),
  ];
  assert.equal(new Set(streams.map((stream) => stream.uniform())).size, 4);
});
