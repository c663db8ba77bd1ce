import assert from 'node:assert/strict';
import { test } from 'node:test';
import { geometryOf, sendOrder } from './geometry.ts';
import { pieceSchedule } from './pieces.ts';

const cut = { sliceBytesMin: 16, frameBytes: 16, windowChunks: 2, maxPendingBytes: 2 ** 20 };

test('the parts of a gradient vector are computed in the order in which they will be sent', () => {
  const chunks = sendOrder(geometryOf(24, 3, cut), 0);
  const startsOf = (some: typeof chunks) => some.map(({ start }) => start);
  assert.deepEqual(startsOf(chunks), [8, 16, 0, 12, 20, 4]);
  const { order, needed, chunksOf } = pieceSchedule(chunks, [5, 12, 13, 14, 24]);
  assert.deepEqual(order, [1, 4, 0, 2, 3]);
  assert.deepEqual(needed, [1, 2, 3, 5, 5, 5]);
  assert.deepEqual(
    chunksOf.map((some) => startsOf([...some])),
    [[0, 4], [8, 4], [12], [12], [16, 12, 20]],
  );
});
