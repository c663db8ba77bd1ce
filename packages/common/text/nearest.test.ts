import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nearest } from './nearest.ts';

test('the closest name is suggested, or none if no candidate is close', () => {
  assert.deepEqual(nearest('optimiser', ['output', 'optimizer', 'option']), ['optimizer']);
  assert.deepEqual(nearest('zzz', ['optimizer', 'loss']), []);
});

test('name suggestions are case-insensitive, sorted by edit distance, and limited to close matches', () => {
  const candidates = ['epochs12', 'epochs1', 'EPOCHS', 'epXYZ'];
  assert.deepEqual(nearest('epoch', candidates, 9), ['EPOCHS', 'epochs1']);
  assert.deepEqual(nearest('Epoch', candidates), ['EPOCHS']);
  assert.deepEqual(nearest('EPOCH', ['epoch']), ['epoch']);
  assert.deepEqual(nearest('x', ['y']), ['y']);
});

test('no suggestion is made for a name of more than 300 characters', () => {
  const offered = [300, 301].map((length) => nearest('a'.repeat(length), ['a'.repeat(200)]).length);
  assert.deepEqual(offered, [1, 0]);
});
