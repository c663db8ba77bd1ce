// A matmul for the tfjs wasm backend that transposes its operands first. The backend uses XNNPACK only for untransposed
// operands, and otherwise a naive loop that is ten times slower. Every gradient of a dense layer or 1x1 convolution is
// a matmul with one transposed operand.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { composeKernel, wasmBackend } from './compose-kernel.ts';

interface MatmulAttributes {
  readonly transposeA: boolean;
  readonly transposeB: boolean;
}

export function replaceMatmul(): void {
  const plain = tf.getKernel('BatchMatMul', wasmBackend);
  invariant(plain !== undefined, 'the wasm backend has a BatchMatMul kernel');
  composeKernel<MatmulAttributes>('BatchMatMul', ({ a, b }, { transposeA, transposeB }) => {
    const inputs = { a: transposeIf(a as tf.Tensor, transposeA), b: transposeIf(b as tf.Tensor, transposeB) };
    const attrs = { transposeA: false, transposeB: false };
    const product = plain.kernelFunc({ inputs, attrs, backend: tf.backend() });
    return tf.engine().makeTensorFromTensorInfo(product as tf.TensorInfo);
  });
}

/** Swaps the last two axes if `isTransposed` is set. */
function transposeIf(matrix: tf.Tensor, isTransposed: boolean): tf.Tensor {
  if (!isTransposed) return matrix;
  const axes = [...matrix.shape.keys()];
  const [rows, columns] = axes.splice(-2) as [number, number];
  return tf.transpose(matrix, [...axes, columns, rows]);
}
