// ONNX' convolutions take pictures with channels before height and width. A value is turned once where it comes in, and
// goes on like that as long as operations do not mind, so that a network of convolutions has no turns inside.

import type { Tensor } from '@thaw/common/model/graph.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import { channelsFirst } from '../transformers/layouts.ts';

/** Where a value has its channels. Only values with height and width can have them first. */
export type Layout = 'last' | 'first';

/** The axes of a value with channels last, in the order in which it has them with channels first. */
export function orderOfFirst(rank: number): readonly number[] {
  return [...Array.from({ length: rank - 3 }, (_, axis) => axis), rank - 1, rank - 3, rank - 2];
}

/** The order that turns a value back. */
export function orderOfLast(rank: number): readonly number[] {
  return [...Array.from({ length: rank - 3 }, (_, axis) => axis), rank - 2, rank - 1, rank - 3];
}

/** Puts what an operation has for each axis into the order of a layout. */
export function byAxis<T>(values: readonly T[], layout: Layout): readonly T[] {
  return layout === 'last' ? values : orderOfFirst(values.length).map((axis) => values[axis] as T);
}

/** The number that an axis has in a layout. */
export function axisIn(axis: number, rank: number, layout: Layout): number {
  return layout === 'last' ? axis : orderOfFirst(rank).indexOf(axis);
}

/** A constant that is stretched over pictures with channels first, such as one number for each channel. */
export function constantFirst({ shape, data }: Tensor): Tensor {
  if (shape.length === 0) return { shape, data };
  const [channels = 1, width = 1, height = 1, ...others] = shape.toReversed();
  const size = height * width * channels;
  const turned = new Float32Array(data.length);
  for (let start = 0; start < data.length; start += size) {
    const picture = { shape: [height * width, channels], data: data.subarray(start, start + size) };
    turned.set(transposed(picture).data, start);
  }
  return { shape: [...others.toReversed(), channels, height, width], data: turned };
}

/** A kernel [height, width, inputs, outputs] as ONNX has it: [outputs, inputs, height, width]. */
export const kernelFirst = channelsFirst;

/** A kernel for each channel, [height, width, channels, multiplier], as ONNX has it: [outputs, 1, height, width]. */
export function kernelByChannel({ shape: [height = 0, width = 0, ...outputs], data }: Tensor): Tensor {
  const count = outputs.reduce((product, size) => product * size, 1);
  return { shape: [count, 1, height, width], data: transposed({ shape: [height * width, count], data }).data };
}
