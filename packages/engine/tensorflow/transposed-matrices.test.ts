import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { createEngine } from '../create-engine.ts';
import { runEagerly } from '../tensor-function.ts';
import { compileGraphs } from './compile-graph.ts';
import { tensorflowBackend } from './load-tensorflow.ts';

const skip = await skipWithoutTensorflow();

test('a matrix stored transposed behaves like the original, in graph and eager mode', { skip }, async (context) => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const backend = tensorflowBackend();
  const tensor = { shape: [2, 3], data: Float32Array.of(1, 2, 3, 4, 5, 6) };
  const bytes = new Uint8Array(Float32Array.of(1, 4, 2, 5, 3, 6).buffer);
  const lying = tf
    .engine()
    .makeTensorFromTensorInfo(backend.borrow(tensor, { type: 'F32', bytes, isTransposed: true }));
  context.after(() => lying.dispose());
  for (const compile of [compileGraphs(backend), runEagerly]) {
    const program = compile<null>((feed) => {
      const matrix = feed(() => lying);
      return [
        tf.matMul([[1, 10]], matrix),
        tf.matMul([[1, 10, 100]], matrix, false, true),
        tf.matMul([[1, 10, 100]], tf.reshape(matrix, [3, 2])),
      ];
    });
    const found = program.run(null).map((values) => [...values]);
    program.dispose();
    assert.deepEqual(found, [[41, 52, 63], [321, 654], [531, 642]]); // biome-ignore format: one product a row
  }
});
