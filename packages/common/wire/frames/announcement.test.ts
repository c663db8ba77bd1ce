import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeAnnouncement,
  encodeAnnouncement,
  fitsAnnouncement,
  fromFixedPoint,
  notANumber,
  sumVectors,
  toFixedPoint,
} from './announcement.ts';

test('fixed-point conversion rounds to multiples of 2^-24, and turns out-of-range values into NaN', () => {
  assert.deepEqual([1.5, -0.75 * 2 ** -24, 2 ** 27].map(toFixedPoint), [3n << 23n, -1n, 1n << 51n]);
  assert.deepEqual(
    [0.75, -0.25].map((units) => toFixedPoint(units * 2 ** -24)),
    [1n, 0n],
  );
  for (const odd of [2 ** 27 + 1, -(2 ** 27) - 1, Number.NaN]) assert.equal(toFixedPoint(odd), notANumber);
  assert.deepEqual([3n << 23n, notANumber].map(fromFixedPoint), [1.5, Number.NaN]);
});

test('an element-wise sum of fixed-point vectors is NaN wherever any input is NaN', () => {
  const vectors = [BigInt64Array.of(1n, notANumber, 3n), BigInt64Array.of(-5n, 2n, notANumber)];
  assert.deepEqual([...sumVectors(vectors)], [-4n, notANumber, notANumber]);
  assert.equal(vectors[0]?.[0], 1n);
});

test('a gradient metadata message is rejected if it is truncated or has extra bytes', () => {
  const sums = { acknowledgedSyncPoint: 1, count: 2n, weight: 3n, loss: -4n, machine: 2n ** 63n };
  const lists = { maxima: Uint32Array.of(5, 6, 7), statistics: BigInt64Array.of(-8n) };
  const announcement = { ...sums, ...lists, tensorSet: 'ab'.repeat(32) };
  const bytes = encodeAnnouncement(announcement);
  assert.deepEqual(decodeAnnouncement(bytes), announcement);
  for (const other of [bytes.subarray(0, 3), bytes.subarray(0, -1), Buffer.concat([bytes, Buffer.alloc(1)])]) {
    assert.throws(() => decodeAnnouncement(other), { code: 'ProtocolViolation' });
  }
  assert.throws(() => decodeAnnouncement(bytes.subarray(0, 80)), {
    message: /3 tensors.* 1 statistics.* 80 bytes.* 100$/,
  });
});

test('a gradient metadata message is limited to 512 KiB', () => {
  const tensors = (512 * 1024 - 80 - 8 * 1000) / 4;
  assert.deepEqual(
    [tensors, tensors + 1].map((count) => fitsAnnouncement({ tensors: count, statistics: 1000 })),
    [true, false],
  );
});
