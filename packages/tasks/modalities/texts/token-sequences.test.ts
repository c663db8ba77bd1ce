import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { sequenceReader, tokensInput } from './token-sequences.ts';

test('token IDs are converted to an input tensor of shape [batch, sequence length]', async () => {
  await tf.setBackend('cpu');
  const rows = new Uint8Array(Int32Array.of(9, 70_000, 0, -1, 4, 5, 6, 9).buffer).subarray(4, 28);
  const input = tokensInput({ tokens: 3 })(tf, rows);
  assert.deepEqual([input.dtype, input.shape, [...input.dataSync()]], ['float32', [2, 3], [70_000, 0, -1, 4, 5, 6]]);
  input.dispose();
});

test('changing the sequence length changes the cache key of tokenized texts', () => {
  assert.notEqual(sequenceReader({ tokens: 8 }).key, sequenceReader({ tokens: 9 }).key);
});
