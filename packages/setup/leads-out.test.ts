import assert from 'node:assert/strict';
import { test } from 'node:test';
import { escapesFolder } from './leads-out.mjs';

test('the path traversal check flags parent and absolute paths, but not a name that starts with two dots', () => {
  const outside = ['..', '../', '../a', '../..data', '/', '/a'];
  const inside = ['', '.', 'a', '.a', '..data', '..data/a', '...', 'a/..b', 'a..'];
  assert.deepEqual([...outside, ...inside].filter(escapesFolder), outside);
});
