import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { describeDivergence } from './divergence.ts';

test('the divergence message names the minority of trainers, or all of them if there is no majority', () => {
  const names = ['a', 'b', 'c', 'd'];
  assert.equal(describeDivergence(names, ['1', '1', '1', '1']), null);
  assert.equal(describeDivergence(names, ['1', '2', '1', '1']), 'b differs from the others: b: 2; a, c, d: 1');
  assertMatches(describeDivergence(names, ['1', '2', '1', '2']), /trainers differ: a, c: 1; b, d: 2$/);
});
