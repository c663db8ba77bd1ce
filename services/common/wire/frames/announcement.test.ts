import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeAnnouncement,
  encodeAnnouncement,
  fromFixedPoint,
  notANumber,
  sumVectors,
  toFixedPoint,
} from './announcement.ts';

test('a value is rounded to 2^-24, and one beyond 2^27 is no number', () => {
  assert.deepEqual([1.5, -0.75 * 2 ** -24, 2 ** 27].map(toFixedPoint), [3n << 23n, -1n, 1n << 51n]);
  for (const odd of [2 ** 27 + 1, -(2 ** 27) - 1, Number.NaN]) assert.equal(toFixedPoint(odd), notANumber);
  assert.deepEqual([3n << 23n, notANumber].map(fromFixedPoint), [1.5, Number.NaN]);
});

test('what is no number in one vector is none in their sum', () => {
  const vectors = [BigInt64Array.of(1n, notANumber, 3n), BigInt64Array.of(-5n, 2n, notANumber)];
  assert.deepEqual([...sumVectors(vectors)], [-4n, notANumber, notANumber]);
  assert.equal(vectors[0]?.[0], 1n);
});

test('an announcement comes back as it was, and is refused with another length', () => {
  const sums = { acknowledgedPlan: 1, count: 2n, weight: 3n, loss: -4n, machine: 2n ** 63n };
  const lists = { maxima: Uint32Array.of(5, 6, 7), statistics: BigInt64Array.of(-8n) };
  const announcement = { ...sums, ...lists, tensorSet: 'ab'.repeat(32) };
  const bytes = encodeAnnouncement(announcement);
  assert.deepEqual(decodeAnnouncement(bytes), announcement);
  for (const other of [bytes.subarray(0, 3), bytes.subarray(0, -1), Buffer.concat([bytes, Buffer.alloc(1)])]) {
    assert.throws(() => decodeAnnouncement(other), { code: 'ProtocolViolation' });
  }
});
