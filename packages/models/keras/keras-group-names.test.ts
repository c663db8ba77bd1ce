import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupNames } from './keras-file.ts';
import { lastName, snakeCase, splitCounter } from './stored-layer.ts';

test('the HDF5 groups of layers are named and numbered as in Keras', () => {
  assert.deepEqual(['Conv2D', 'BatchNormalization', 'ReLU', 'MaxPooling2D', 'Dense'].map(snakeCase), [
    ...['conv2d', 'batch_normalization', 're_lu', 'max_pooling2d', 'dense'],
  ]);
  assert.deepEqual(
    [splitCounter('conv2d_3'), splitCounter('conv2d')],
    [
      { base: 'conv2d', counter: 3 },
      { base: 'conv2d', counter: 0 },
    ],
  );
  assert.deepEqual(['a/b/kernel', 'kernel'].map(lastName), ['kernel', 'kernel']);
  const layer = (class_name: string, name: string, layers?: object[]) => ({ class_name, config: { name, layers } });
  const inner = layer('Functional', 'backbone', [layer('Conv2D', 'a'), layer('Dense', 'b'), layer('Conv2D', 'c')]);
  const topology = layer('Functional', 'model', [layer('Conv2D', 'first'), inner, { odd: 1 } as never]);
  assert.deepEqual(
    [...groupNames(topology)],
    [
      ['layers/conv2d', 'first'],
      ['layers/functional', 'backbone'],
      ['layers/functional/layers/conv2d', 'a'],
      ['layers/functional/layers/dense', 'b'],
      ['layers/functional/layers/conv2d_1', 'c'],
    ],
  );
});
