// Sums over leading axes for the tfjs wasm backend, as a matmul with a row of ones. This is thirty times faster than
// the backend's kernel, which transposes first. Gradients of biases and other broadcast terms need these sums.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { composeKernel, wasmBackend } from './compose-kernel.ts';

interface SumAttributes {
  readonly axis: number | readonly number[];
  readonly keepDims: boolean;
}

export function replaceLeadingSum(): void {
  const plain = tf.getKernel('Sum', wasmBackend);
  invariant(plain !== undefined, 'the wasm backend has a Sum kernel');
  composeKernel<SumAttributes>('Sum', ({ x }, { axis, keepDims }) => {
    const input = x as tf.Tensor;
    const axes = tf.util.parseAxisParam(axis as number | number[], input.shape);
    if (isLeading(axes, input)) return leadingSum(input, axes.length, keepDims);
    const sum = plain.kernelFunc({ inputs: { x: input }, attrs: { axis: axes, keepDims }, backend: tf.backend() });
    return tf.engine().makeTensorFromTensorInfo(sum as tf.TensorInfo);
  });
}

/** Whether the axes are the first ones, and neither all of them nor none. */
function isLeading(axes: readonly number[], { shape, dtype, size }: tf.Tensor): boolean {
  const isFirst = [...axes].sort((a, b) => a - b).every((axis, i) => axis === i);
  return isFirst && dtype === 'float32' && size > 0 && axes.length > 0 && axes.length < shape.length;
}

function leadingSum(x: tf.Tensor, leading: number, keepDims: boolean): tf.Tensor {
  const rest = x.shape.slice(leading);
  const rows = x.shape.slice(0, leading).reduce((product, length) => product * length, 1);
  const sum = tf.matMul(tf.ones([1, rows]) as tf.Tensor2D, tf.reshape(x, [rows, x.size / rows]) as tf.Tensor2D);
  return tf.reshape(sum, keepDims ? [...new Array<number>(leading).fill(1), ...rest] : rest);
}
