import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { sequenceMatmul } from '@thaw/graph/layers/sequence-matmul.ts';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import type { FrozenMatrices } from '../tensor-function.ts';
import { compileGraphs } from './compile-graph.ts';
import { cpuFeatures } from './cpu-features.ts';
import { tensorflowBackend } from './load-tensorflow.ts';
import { hasBfloat16 } from './mixed-precision.ts';

const skip = await skipWithoutTensorflow();

const filled = (shape: [number, number]) =>
  tf.tensor2d(
    Float32Array.from({ length: shape[0] * shape[1] }, (_, i) => Math.sin(i * i)),
    shape,
  );

/** Returns a layer's output and the gradient of its input, from a second run. */
function outputAndGradient(x: tf.Tensor, matrix: tf.Tensor, frozen?: FrozenMatrices): Float32Array[] {
  const program = compileGraphs(tensorflowBackend())<null>((feed) => {
    const [input, weights] = [feed(() => x), feed(() => matrix, 'weight')];
    const layer = (given: tf.Tensor) => sequenceMatmul(tf, given, weights as tf.Tensor2D);
    const gradient = tf.grad((given) => tf.sum(tf.square(layer(given))))(input);
    return [layer(input), gradient];
  }, frozen);
  program.run(null);
  const results = program.run(null);
  program.dispose();
  return results;
}

for (const precision of ['float32', 'bfloat16'] as const) {
  // A square matrix would hide a wrong transpose from shape inference.
  for (const [rows, columns] of [
    [8, 48],
    [8, 64],
    [300, 64],
  ] as const) {
    test(`prepared ${precision} copies give the products of ${rows} rows and ${columns} columns, and are freed`, {
      skip,
    }, () => {
      const [x, matrix] = [filled([rows, 64]), filled([64, columns])];
      outputAndGradient(x, matrix);
      const initial = tensorflowBackend().numDataIds();
      const expected = outputAndGradient(x, matrix);
      const held = tensorflowBackend().numDataIds();
      const found = outputAndGradient(x, matrix, { matrices: [matrix], precision });
      // Tracing a custom gradient leaves some symbolic tensors behind in both runs.
      assert.equal(tensorflowBackend().numDataIds() - held, held - initial);
      const isRounded = precision === 'bfloat16' && hasBfloat16(cpuFeatures().join(' '));
      const [least, most] = isRounded ? [1e-4, 1e-2] : [0, 1e-5];
      for (const [index, values] of found.entries()) {
        const distance = relativeDistance(values, expected[index] as Float32Array);
        assert.ok(distance >= least && distance < most, String(distance));
      }
      tf.dispose([x, matrix]);
    });
  }
}
