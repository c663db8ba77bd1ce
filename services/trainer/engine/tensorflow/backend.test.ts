import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { skipWithoutTensorflow } from '../../../../test/support/tensorflow.ts';
import { createEngine } from '../create-engine.ts';

const skip = await skipWithoutTensorflow();

it('keeps operations apart that differ in one number alone, also where it is infinite', { skip }, async () => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  for (const value of [1, 2, -0, 0, Infinity, -Infinity]) {
    assert.deepEqual([...tf.fill([2], value).dataSync()], [value, value]);
  }
});

it('frees values with the last tensor that has them', { skip }, async () => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const sum = tf.tidy(() => tf.add(tf.tensor1d([1, 2]), tf.tensor1d([10, 20])));
  const { dataId } = sum;
  tf.backend().incRef(dataId);
  assert.deepEqual([tf.backend().refCount(dataId), tf.backend().disposeData(dataId)], [2, false]);
  assert.deepEqual([...(await sum.data())], [11, 22]);
  sum.dispose();
  assert.equal(tf.backend().refCount(dataId), 0);
});

it('takes over a tensor that another engine has made', { skip }, async () => {
  await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const made = tf.tensor2d([[1, 2, 3]]);
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  assert.deepEqual(
    tf.tidy(() => tf.neg(made).arraySync()),
    [[-1, -2, -3]],
  );
  made.dispose();
});
