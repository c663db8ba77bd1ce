import assert from 'node:assert/strict';
import { test } from 'node:test';
import { copyBytes } from './copy-bytes.ts';

test('copyBytes copies a view to the start of the target, and leaves the other bytes unchanged', () => {
  const target = new Int32Array(new SharedArrayBuffer(20));
  copyBytes(target.subarray(1), Int32Array.of(1, 2, 3, 4).subarray(1, 3));
  copyBytes(target, new Int32Array(0));
  assert.deepEqual([...target], [0, 2, 3, 0, 0]);
  assert.throws(() => copyBytes(target.subarray(1, 2), Int32Array.of(1, 2)), RangeError);
});
