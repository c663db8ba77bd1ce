import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { lossMaskStats } from '@thaw/job/loss-mask-stats.ts';
import { packMetrics, unpackMetrics } from './step-metrics.ts';

test('training step metrics are unchanged after packing into an integer vector and unpacking', () => {
  const statistics = BigInt64Array.of(5n, -6n);
  const joined = packMetrics({ correct: 2.5 }, statistics);
  assert.deepEqual([...joined], [BigInt(2.5 * 2 ** 24), 5n, -6n]);
  assert.deepEqual(unpackMetrics(joined), { metrics: { correct: 2.5 }, statistics });
  assert.deepEqual(unpackMetrics(packMetrics(null, statistics)).metrics, { correct: 0 });
});

test('chat dataset statistics include the mean and the maximum reply length', () => {
  const reply = (...classes: readonly number[]) => {
    const size = { width: classes.length, height: 1 };
    return packAnnotations({
      kind: 'mask',
      ...size,
      mask: { kind: 'mask', ...size, classes: Uint8Array.from(classes) },
    });
  };
  const set = (...regions: readonly Uint8Array[]) => ({ ids: regions.map(String), regions });
  const sets = {
    train: set(reply(0, 1, 1, 1), reply(0, 1)),
    validation: set(reply(0, 1, 1, 1, 1, 1)),
    test: set(),
  } as unknown as Parameters<typeof lossMaskStats>[1]['sets'];
  assert.deepEqual(lossMaskStats('chat' as never, { sets }), { usualWeight: 2, lossPositionsMax: 5 });
  assert.equal(lossMaskStats('imageClassification' as never, { sets }), null);
});
