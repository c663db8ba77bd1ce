// Position-wise matmul: multiplies the hidden state at every position of a sequence by one matrix.

import type * as tf from '@tensorflow/tfjs-core';
import type { Ops } from './layer-kind.ts';

/**
 * Multiplies `x`, [samples, positions, width], by a matrix. The positions are flattened into rows under a batch axis of
 * size 1, by which engines recognize this matmul. TensorFlow computes it faster than the plain matmul of other layers,
 * and with different rounding.
 */
export function sequenceMatmul(ops: Ops, x: tf.Tensor, matrix: tf.Tensor2D, isTransposed = false): tf.Tensor {
  const width = x.shape.at(-1) as number;
  const [rows, columns] = matrix.shape;
  const all = ops.reshape(x, [1, -1, width]) as tf.Tensor3D;
  const product = ops.matMul(all, ops.reshape(matrix, [1, rows, columns]) as tf.Tensor3D, false, isTransposed);
  return ops.reshape(product, [...x.shape.slice(0, -1), isTransposed ? rows : columns]);
}
