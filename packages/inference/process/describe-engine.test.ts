import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { describeEngine } from './request-handler.ts';

test('the JavaScript backend describes its device as a single-threaded CPU', async () => {
  const { engineClass, withoutGpu } = await describeEngine('cpu');
  const { engine, device, threads, gpu } = engineClass;
  assert.deepEqual([engine, device, threads, gpu, withoutGpu], ['cpu', 'CPU', 1, '', null]);
});

test('an engine that loads but computes a wrong test matmul is rejected', async (context) => {
  await describeEngine('cpu');
  context.mock.method(tf.getKernel('BatchMatMul', 'cpu'), 'kernelFunc', () => tf.tensor2d([[7]]));
  await assert.rejects(describeEngine('cpu'), {
    code: 'EngineUnavailable',
    message: /"cpu" .* 7 .*expected 11/,
  });
});
