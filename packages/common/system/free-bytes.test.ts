import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freeBytes } from './free-bytes.ts';

test('freeBytes on a typed array view immediately releases the whole underlying buffer', () => {
  const whole = new Uint8Array(1024);
  const part = whole.subarray(8, 16);
  freeBytes(part);
  assert.deepEqual([part.length, whole.length, whole.buffer.byteLength], [0, 0, 0]);
});
