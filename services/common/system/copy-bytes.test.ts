import assert from 'node:assert/strict';
import { test } from 'node:test';
import { copyBytes } from './copy-bytes.ts';

test('a view is copied to the start of another, and nothing else changes', () => {
  const target = new Int32Array(new SharedArrayBuffer(20));
  copyBytes(target.subarray(1), Int32Array.of(1, 2, 3, 4).subarray(1, 3));
  copyBytes(target, new Int32Array(0));
  assert.deepEqual([...target], [0, 2, 3, 0, 0]);
  assert.throws(() => copyBytes(target.subarray(1, 2), Int32Array.of(1, 2)), RangeError);
});
