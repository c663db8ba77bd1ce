// Computes a patch embedding as one matmul. Its convolution has three input channels and a large stride, which suits none
// of cuDNN's tensor core kernels.

import type * as tf from '@tensorflow/tfjs-core';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { countOf, repeatsFrames, sizesOf } from './layer-config.ts';
import type { AffineOperands, Ops } from './layer-kind.ts';

/** Whether the windows of a 2D or 3D convolution cover its input exactly once. */
export function tilesInput({ layer, x, kernel }: AffineOperands): boolean {
  const [strides, dilations] = [sizesOf(layer, 'strides', 1), sizesOf(layer, 'dilation_rate', 1)];
  const tiles = (size: number, axis: number): boolean =>
    size === strides[axis] && dilations[axis] === 1 && (x.shape[axis + 1] as number) % size === 0;
  const isPlain = kernel.rank === x.rank && countOf(layer, 'groups', 1) === 1 && !repeatsFrames(layer);
  return isPlain && kernel.shape.slice(0, -2).every(tiles);
}

/** Computes a convolution for which tilesInput() holds. */
export function patchMatmul(ops: Ops, { x, kernel }: AffineOperands): tf.Tensor {
  const window = kernel.shape.slice(0, -2);
  const grid = window.map((size, axis) => (x.shape[axis + 1] as number) / size);
  const [frames = 1, height = 1, width = 1] = [1, ...window].slice(-3);
  const [[rows = 1, columns = 1], [channels = 1, filters = 1]] = [grid.slice(-2), kernel.shape.slice(-2)];
  const tiles = ops.reshape(x, [-1, frames, rows, height, columns, width * channels]);
  const patches = ops.reshape(ops.transpose(tiles, [0, 2, 4, 1, 3, 5]), [-1, elementsOf(window) * channels]);
  return ops.reshape(ops.matMul(patches, ops.reshape(kernel, [-1, filters])), [-1, ...grid, filters]);
}
