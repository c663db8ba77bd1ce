// Converts between channels-last (NHWC) and the channels-first layout (NCHW) of ONNX convolutions. A value is
// transposed once and stays channels-first as long as operations allow, so a CNN needs no transposes between layers.

import { transposed } from '@thaw/common/tensors/layouts.ts';
import { elementsOf, type Tensor } from '@thaw/common/tensors/tensor.ts';

/** Position of the channel axis. Only values with height and width can be channels-first. */
export type Layout = 'last' | 'first';

/** The permutation from channels-last to channels-first. */
export function channelsFirstOrder(rank: number): readonly number[] {
  return [...Array.from({ length: rank - 3 }, (_, axis) => axis), rank - 1, rank - 3, rank - 2];
}

/** The permutation from channels-first to channels-last. */
export function channelsLastOrder(rank: number): readonly number[] {
  return [...Array.from({ length: rank - 3 }, (_, axis) => axis), rank - 2, rank - 1, rank - 3];
}

/** Reorders per-axis attributes for a layout. */
export function byAxis<T>(values: readonly T[], layout: Layout): readonly T[] {
  return layout === 'last' ? values : channelsFirstOrder(values.length).map((axis) => values[axis] as T);
}

/** Returns the index of a channels-last axis in a layout. */
export function axisIn(axis: number, rank: number, layout: Layout): number {
  return layout === 'last' ? axis : channelsFirstOrder(rank).indexOf(axis);
}

/** Transposes a constant, such as a per-channel value, to broadcast over channels-first images. */
export function channelsFirstConstant({ shape, data }: Tensor): Tensor {
  if (shape.length === 0) return { shape, data };
  const [channels = 1, width = 1, height = 1, ...others] = shape.toReversed();
  const size = height * width * channels;
  const permuted = new Float32Array(data.length);
  for (let start = 0; start < data.length; start += size) {
    const image = { shape: [height * width, channels], data: data.subarray(start, start + size) };
    permuted.set(transposed(image).data, start);
  }
  return { shape: [...others.toReversed(), channels, height, width], data: permuted };
}

/** Converts a depthwise kernel [height, width, channels, multiplier] to ONNX's [outputs, 1, height, width]. */
export function depthwiseKernel({ shape: [height = 0, width = 0, ...outputs], data }: Tensor): Tensor {
  const count = elementsOf(outputs);
  return { shape: [count, 1, height, width], data: transposed({ shape: [height * width, count], data }).data };
}
