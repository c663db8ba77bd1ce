// Dense (linear) layers, applied to the last axis: once per sample, or at every position of a sequence.

import type * as tf from '@tensorflow/tfjs-core';
import { activationAndBias, biasOf } from './activation.ts';
import { activationOf, booleanOf, countOf } from './layer-config.ts';
import { type LayerKind, type Ops, onlyInput } from './layer-kind.ts';
import { sequenceMatmul } from './sequence-matmul.ts';

export const dense: LayerKind = {
  outputShape(layer, inputs) {
    const input = onlyInput(layer, inputs);
    activationOf(layer);
    return [...input.slice(0, -1), countOf(layer, 'units')];
  },
  weights(layer, inputs) {
    const units = countOf(layer, 'units');
    const shape = [onlyInput(layer, inputs).at(-1) as number, units];
    return [{ name: 'kernel', shape, role: 'kernel' }, ...biasOf(layer, units)];
  },
  affine: {
    kernel: 'kernel',
    multiply(ops, { layer, x, kernel, isTaped }) {
      const matrix = kernel as tf.Tensor2D;
      if (booleanOf(layer, 'alike', false) && !isTaped) return batchInvariantMatmul(ops, x, matrix);
      return x.rank > 2 ? sequenceMatmul(ops, x, matrix) : ops.matMul(x as tf.Tensor2D, matrix);
    },
  },
  keras: (layer) => ({ units: countOf(layer, 'units'), ...activationAndBias(layer) }),
};

/**
 * Batch-invariant matmul: a row's output is bitwise identical at every index of the batch. Importers request it with
 * `alike` for layers below a new head, whose features are cached. In a 32-row matmul TensorFlow rounds the last rows
 * differently; in a convolution over one-pixel images it does not.
 */
function batchInvariantMatmul(ops: Ops, x: tf.Tensor, matrix: tf.Tensor2D): tf.Tensor {
  const [width, units] = matrix.shape;
  const pixels = ops.reshape(x, [-1, 1, 1, width]) as tf.Tensor4D;
  const kernel = ops.reshape(matrix, [1, 1, width, units]) as tf.Tensor4D;
  return ops.reshape(ops.conv2d(pixels, kernel, [1, 1], 'valid', 'NHWC', [1, 1]), [-1, ...x.shape.slice(1, -1), units]);
}
