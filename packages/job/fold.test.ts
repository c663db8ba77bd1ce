import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allFolds, foldOf } from './fold.ts';

test('a cross-validation fold is written as "2/10", with folds numbered from 1', () => {
  assert.deepEqual(allFolds(3), ['1/3', '2/3', '3/3']);
  assert.deepEqual(foldOf('2/10'), { number: 2, of: 10 });
});
