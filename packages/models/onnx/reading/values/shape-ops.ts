// Reshape, transpose, gather, concatenate and pad during import. Constants are folded, and symbolic tensors get a layer
// only if a view is not enough.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Shape } from '@thaw/graph/layers/layer-kind.ts';
import { arranged } from './arrange.ts';
import { gatheredConstant, isInteger, joinedConstants, transposedConstant, zeros } from './constants.ts';
import type { ModelBuilder } from './model-builder.ts';
import { isConstant, malformed, range, type SymbolicTensor, sizeOf, type Value } from './value.ts';
import { memoryOrder, reshapedView, sizesAlong, viewOf } from './views.ts';

export function reshaped(net: ModelBuilder, x: Value, shape: Shape): Value {
  if (elementsOf(shape) !== elementsOf(x.shape) || !shape.every((size) => Number.isInteger(size) && size >= 0)) {
    throw malformed(`the shape [${shape}] for a tensor of [${x.shape}]`, 'the same number of elements');
  }
  if (isConstant(x)) return { ...x, shape };
  const order = range(x.shape.length).filter((axis) => sizeOf(x, axis) > 1);
  return reshapedView(x, shape) ?? viewOf(arranged(net, x, order), shape);
}

/** Prepends size-1 axes up to a rank. */
export function withRank(net: ModelBuilder, x: Value, rank: number): Value {
  return reshaped(net, x, [...Array<number>(rank - x.shape.length).fill(1), ...x.shape]);
}

export function transposed(x: Value, order: readonly number[]): Value {
  if (order.toSorted((a, b) => a - b).join() !== range(x.shape.length).join()) {
    throw malformed(`the permutation [${order}] for a tensor of [${x.shape}]`, 'each axis once');
  }
  if (isConstant(x)) return transposedConstant(x, order);
  return { ...x, shape: order.map((axis) => sizeOf(x, axis)), axes: order.map((axis) => x.axes[axis] ?? []) };
}

/** Gathers along an axis. Negative indices count from the end. */
export function gathered(net: ModelBuilder, x: Value, axis: number, signedIndices: readonly number[]): Value {
  const size = sizeOf(x, axis);
  const indices = signedIndices.map((index) => (index < 0 ? index + size : index));
  const outside = indices.find((index) => !(index >= 0 && index < size));
  if (outside !== undefined) throw malformed(`the index ${outside}`, `an index within ${size} entries`);
  if (indices.length === size && indices.every((index, i) => index === i)) return x;
  if (isConstant(x)) return gatheredConstant(x, axis, indices);
  const shape = x.shape.with(axis, indices.length);
  if (indices.length === 0) return { shape, data: new Float32Array() };
  const order = memoryOrder(x, [axis]);
  const config = { axis: order.indexOf(axis), indices };
  return viewOf(net.add({ kind: 'Take', config, inputs: [arranged(net, x, order)] }), shape, order);
}

export function concatenated(net: ModelBuilder, all: readonly Value[], axis: number): Value {
  const parts = all.filter((part) => sizeOf(part, axis) > 0);
  const [one = all[0] as Value] = parts;
  if (parts.length <= 1) return one;
  const length = parts.reduce((sum, part) => sum + sizeOf(part, axis), 0);
  const shape = one.shape.with(axis, length);
  if (parts.some((part) => part.shape.with(axis, length).join() !== shape.join())) {
    throw malformed(
      `the shapes ${parts.map((part) => `[${part.shape}]`).join(', ')}`,
      `a difference in axis ${axis} only`,
    );
  }
  if (parts.every(isConstant)) return joinedConstants(parts, axis, shape);
  const order = memoryOrder(largestOf(parts), [axis]);
  // Concatenate works on the last axis, so the axes after `axis` are merged into it.
  const at = order.indexOf(axis);
  const inputs = parts.map((part) => {
    const sizes = sizesAlong(part, order);
    return arranged(net, part, order, [...sizes.slice(0, at), elementsOf(sizes.slice(at))]);
  });
  const whole = viewOf(net.add({ kind: 'Concatenate', inputs }), shape, order);
  return viewOf(arranged(net, whole, order), shape, order);
}

/** Adds zeros before and after an axis. */
export function padded(net: ModelBuilder, x: Value, axis: number, [before = 0, after = 0]: readonly number[]): Value {
  if (before === 0 && after === 0) return x;
  if (isConstant(x)) {
    const margin = (size: number): Value => {
      const shape = x.shape.with(axis, size);
      return { shape, data: zeros(shape, isInteger(x)) };
    };
    return concatenated(net, [margin(before), x, margin(after)], axis);
  }
  const order = memoryOrder(x, [axis]);
  const [sizes, at] = [sizesAlong(x, order), order.indexOf(axis)];
  // Any axis can be padded as the width of a reshaped image.
  const isImage = sizes.length === 3 && at < 2;
  const image = isImage ? sizes : [elementsOf(sizes.slice(0, at)), sizeOf(x, axis), elementsOf(sizes.slice(at + 1))];
  const padding = [[0, 0], [0, 0]].with(isImage ? at : 1, [before, after]); // biome-ignore format: two pairs
  const layer = net.add({ kind: 'ZeroPadding2D', config: { padding }, inputs: [arranged(net, x, order, image)] });
  return viewOf(layer, x.shape.with(axis, sizeOf(x, axis) + before + after), order);
}

/** Picks the largest symbolic operand, whose memory order is preserved. At least one operand must be symbolic. */
export function largestOf(values: readonly Value[]): SymbolicTensor {
  return values
    .filter((value): value is SymbolicTensor => !isConstant(value))
    .reduce((largest, value) => (elementsOf(value.shape) > elementsOf(largest.shape) ? value : largest));
}
