// Attention over a large clip is computed in chunks of queries, which must not change the output.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { chunkedAttention, scoresMax } from './attention.ts';

const [heads, places] = [2, 12];

test('chunked attention equals unchunked attention', async () => {
  await tf.setBackend('cpu');
  const drawn = (seed: number): tf.Tensor => tf.randomNormal([2, heads, places, 4], 0, 1, 'float32', seed);
  const apart = { scaled: drawn(1), keys: drawn(2), values: drawn(3) };
  const [whole, inParts] = [scoresMax, heads * places * 5].map((most) => chunkedAttention(tf, apart, most)) as [
    tf.Tensor,
    tf.Tensor,
  ];
  assert.deepEqual(inParts.shape, whole.shape);
  const most = tf.max(tf.abs(tf.sub(whole, inParts))).dataSync()[0] as number;
  assert.ok(most < 1e-6, `${most} apart`);
});

test('chunked attention uses the largest chunks that fit the memory limit', async () => {
  await tf.setBackend('cpu');
  const x = tf.zeros([1, heads, places, 4]);
  const placesAtOnce = (most: number): number[] => {
    const found: number[] = [];
    const softmax = (scores: tf.Tensor) => {
      found.push(scores.shape[2] as number);
      return tf.softmax(scores);
    };
    chunkedAttention({ ...tf, softmax } as typeof tf, { scaled: x, keys: x, values: x }, most);
    return found;
  };
  assert.deepEqual(placesAtOnce(heads * places * places), [places]);
  assert.deepEqual(placesAtOnce(heads * places * 6 - 1), [5, 5, 2]);
  assert.deepEqual(placesAtOnce(1), Array(places).fill(1));
});
