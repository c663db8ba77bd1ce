import assert from 'node:assert/strict';
import { test } from 'node:test';
import { escapesFolder } from './leads-out.mjs';

test('parent and absolute paths escape a folder, but a name that starts with two dots does not', () => {
  const outside = ['..', '../', '../a', '../..data', '/', '/a'];
  const inside = ['', '.', 'a', '.a', '..data', '..data/a', '...', 'a/..b', 'a..'];
  assert.deepEqual([...outside, ...inside].filter(escapesFolder), outside);
});
