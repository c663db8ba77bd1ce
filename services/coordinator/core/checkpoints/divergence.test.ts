import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { describeDivergence } from './divergence.ts';

test('divergence names the minority, or all members if there is none', () => {
  const names = ['a', 'b', 'c', 'd'];
  assert.equal(describeDivergence(names, ['1', '1', '1', '1']), null);
  assert.equal(describeDivergence(names, ['1', '2', '1', '1']), 'b differs from the others: b: 2; a, c, d: 1');
  assertMatches(describeDivergence(names, ['1', '2', '1', '2']), /trainers differ: a, c: 1; b, d: 2$/);
});
