import assert from 'node:assert/strict';
import { test } from 'node:test';
import { leadsOut } from './leads-out.mjs';

test('a path leads out by the folder above or from the root, and not by a name that begins with two dots', () => {
  const outside = ['..', '../', '../a', '../..data', '/', '/a'];
  const inside = ['', '.', 'a', '.a', '..data', '..data/a', '...', 'a/..b', 'a..'];
  assert.deepEqual([...outside, ...inside].filter(leadsOut), outside);
});
