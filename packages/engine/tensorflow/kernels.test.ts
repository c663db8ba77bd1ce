import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { createEngine } from '../create-engine.ts';

const skip = await skipWithoutTensorflow();

/** The numbers from 1 on, in this shape. */
const counting = (...shape: number[]) =>
  tf.tensor(
    Array.from({ length: tf.util.sizeFromShape(shape) }, (_, i) => i + 1),
    shape,
  );

// biome-ignore format: a table
const cases: readonly [what: string, compute: () => tf.Tensor | tf.Tensor[], expected: number[][]][] = [
  ['max pooling with a 1x2 window', () => tf.maxPool(counting(1, 2, 3, 1) as tf.Tensor4D, [1, 2], 1, 'valid'), [[2, 3, 5, 6]]],
  ['average pooling with padding', () => tf.avgPool(counting(1, 2, 3, 1) as tf.Tensor4D, [1, 2], [1, 2], 'same'), [[1.5, 3, 4.5, 6]]],
  ['a leaky ReLU', () => tf.leakyRelu([-8, 3], 0.25), [[-2, 3]]],
  ['a leaky ReLU with another slope on the same shape', () => tf.leakyRelu([-8, 3], 0.5), [[-4, 3]]],
  ['a dilated convolution', () => tf.conv2d(counting(1, 3, 2, 1) as tf.Tensor4D, counting(2, 2, 1, 1) as tf.Tensor4D, 1, 'valid', 'NHWC', [2, 1]), [[1 + 4 + 15 + 24]]],
  ['a split into unequal parts', () => tf.split(counting(2, 3), [1, 2], -1), [[1, 4], [2, 3, 5, 6]]],
  ['concatenations of different input shapes', () => [1, 2].map((length) => tf.concat([counting(length), counting(2)])), [[1, 1, 2], [1, 2, 1, 2]]],
  ['a batched matmul that broadcasts the left matrix', () => tf.matMul(counting(1, 1, 2), counting(2, 2, 1)), [[5, 11]]],
  ['a batched matmul that broadcasts the right matrix', () => tf.matMul(counting(2, 1, 2), counting(1, 2, 1)), [[5, 11]]],
  ['an operation on an empty tensor', () => tf.neg(counting(0)), [[]]],
];

describe('TensorFlow', { skip }, () => {
  before(() => createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 }));

  for (const [what, compute, expected] of cases) {
    it(`computes ${what}`, () => {
      const found = tf.tidy(() => [compute()].flat().map((tensor) => [...tensor.dataSync()]));
      assert.deepEqual(found, expected);
    });
  }

  it('throws a descriptive error for an invalid operation and still runs later operations', () => {
    assert.throws(
      () => tf.tidy(() => tf.gather(counting(2), [5])),
      /TensorFlow: .*indices\[0\] = 5 is not in \[0, 2\)/,
    );
    assert.deepEqual(
      tf.tidy(() => tf.gather(counting(2), [1]).arraySync()),
      [2],
    );
  });
});
