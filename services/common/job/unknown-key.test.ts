import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hintFor, intendedKey } from './unknown-key.ts';

test("a misspelled key, another tool's key and a key at the wrong level get hints", () => {
  assert.equal(hintFor('sede', ['spec', 'train']), 'did you mean "seed"?');
  assert.equal(hintFor('batch_size', ['spec', 'train']), 'did you mean "microBatch"?');
  assert.equal(hintFor('batch_size', ['spec']), 'expected "microBatch" in train');
  assert.equal(hintFor('seed', ['spec']), 'expected it in train');
});

test('where nothing is near, the known keys are listed', () => {
  assert.equal(hintFor('zzzzzzzz', ['spec', 'train', 'gradientClip']), 'expected norm');
  assert.equal(hintFor('zzzzzzzz', ['spec', 'train', 'seed']), 'expected no key here');
  assert.equal(intendedKey('lr', ['spec', 'train', 'optimizer', 'adam']), 'learningRate');
  assert.equal(intendedKey('lr', ['spec', 'train']), undefined);
});

test('a key is looked for level by level, and all objects of the first level that has it are named', () => {
  const optimizers = ['sgd', 'momentum', 'adam', 'adamw', 'rmsprop'].map((name) => `optimizer.${name}`).join(', ');
  assert.equal(hintFor('lr', ['spec', 'train']), `expected "learningRate" in ${optimizers}`);
  assert.equal(hintFor('batch', []), 'expected "microBatch" in spec.train');
});

test('keys are known in the items of a list, and none below what is no object', () => {
  assert.equal(intendedKey('lr', ['spec', 'train', 'schedule', 'stages', 1]), 'learningRate');
  assert.equal(hintFor('lr', ['spec', 'train', 'seed', 'deep', 'deeper']), 'expected no key here');
});
