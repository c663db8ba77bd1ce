import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { createEngine } from '../create-engine.ts';
import { batchMoments } from '../measured-moments.ts';

test("batch norm computes each channel's mean and biased variance without the masked samples", async () => {
  await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const rows = [[[1, 10], [3, 10]], [[99, 99], [-7, 99]], [[5, 30], [7, 30]]]; // biome-ignore format: a table
  const found = tf.tidy(() => {
    const { mean, variance } = batchMoments(tf.tensor(rows), tf.tensor2d([[1, 0, 1]]), tf.scalar(2));
    return [...mean.dataSync(), ...variance.dataSync()];
  });
  assert.deepEqual(found, [4, 20, (9 + 1 + 1 + 9) / 4, 100]);
});
