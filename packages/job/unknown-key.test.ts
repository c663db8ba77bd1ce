import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hintFor, intendedKey } from './unknown-key.ts';

test('an unknown-key error suggests the right key for a typo, a synonym such as batch_size or a misplaced key', () => {
  assert.equal(hintFor('sede', ['spec', 'train']), 'did you mean "seed"?');
  assert.equal(hintFor('batch_size', ['spec', 'train']), 'did you mean "microBatch"?');
  assert.equal(hintFor('batch_size', ['spec']), 'expected "microBatch" in train');
  assert.equal(hintFor('seed', ['spec']), 'expected it in train');
});

test('an unknown key without a close match gets a list of the valid keys', () => {
  assert.equal(hintFor('zzzzzzzz', ['spec', 'train', 'gradientClip']), 'expected norm');
  assert.equal(hintFor('zzzzzzzz', ['spec', 'train', 'seed']), 'expected no key here');
  assert.equal(intendedKey('lr', ['spec', 'train', 'optimizer', 'adam']), 'learningRate');
  assert.equal(intendedKey('lr', ['spec', 'train']), undefined);
});

test('the error for a misplaced key suggests the sections where the key belongs', () => {
  const optimizers = ['sgd', 'momentum', 'adam', 'adamw', 'rmsprop'].map((name) => `optimizer.${name}`).join(', ');
  assert.equal(hintFor('lr', ['spec', 'train']), `expected "learningRate" in ${optimizers}`);
  assert.equal(hintFor('batch', []), 'expected "microBatch" in spec.train');
});

test('the unknown key "lr" in a training stage gets the suggestion "learningRate"', () => {
  assert.equal(intendedKey('lr', ['spec', 'train', 'schedule', 'stages', 1]), 'learningRate');
  assert.equal(hintFor('lr', ['spec', 'train', 'seed', 'deep', 'deeper']), 'expected no key here');
});
