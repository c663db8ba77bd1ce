// Represents the tensors of an ONNX graph during translation. The graph is evaluated for a batch size of 1, so every
// shape is static and every tensor belongs to one sample. The resulting layers apply that computation per sample and
// cannot mix samples, wherever the graph moves the batch axis.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { Shape } from '@thaw/graph/layers/layer-kind.ts';

export type Value = Constant | SymbolicTensor;

/** Floats are stored as float32. Integers and booleans are stored as float64, which is exact for any size or index. */
export type Numbers = Float32Array | Float64Array;

/** A tensor that does not depend on the input. Operations on constants are folded immediately. */
export interface Constant {
  readonly shape: Shape;
  readonly data: Numbers;
  /** Name of the initializer that holds these values, possibly in another order. */
  readonly weight?: string | undefined;
}

/**
 * A tensor that depends on the input: a strided view of a layer's output, in the ONNX graph's shape. Reshape and
 * transpose only change the view. Data moves only when a layer needs another order, so transposes can cancel out.
 */
export interface SymbolicTensor {
  readonly shape: Shape;
  readonly layer: Layer;
  /** Strides of each axis in the layer's output: one run, several for a merged axis, or none for size 1. */
  readonly axes: readonly (readonly StridedRun[])[];
}

/** A sequence of `size` elements, `stride` apart, in a layer's output. */
export interface StridedRun {
  readonly size: number;
  readonly stride: number;
}

export function isConstant(value: Value): value is Constant {
  return 'data' in value;
}

export function unsupported(found: string, expected: string): ThawError {
  return new ThawError('NotSupported', `found ${found}; expected ${expected}`);
}

export function malformed(found: string, expected: string): ThawError {
  return new ThawError('ModelInvalid', `found ${found}; expected ${expected}`);
}

export function sizeOf({ shape }: Pick<Value, 'shape'>, axis: number): number {
  return shape[axis] as number;
}

/** Maximum length of an axis whose indices are listed. Sizes come from the file, and the list is on the heap. */
const rangeLengthMax = 2 ** 22;

export function range(length: number, start = 0, step = 1): number[] {
  if (length > rangeLengthMax) throw unsupported(`an axis of ${length} entries`, `at most ${rangeLengthMax}`);
  return Array.from({ length }, (_, i) => start + i * step);
}

/** Returns the NumPy-style broadcast shape. */
export function broadcastShape(shapes: readonly Shape[]): Shape {
  const rank = Math.max(...shapes.map(({ length }) => length));
  return range(rank, -rank).map((axis) => {
    const [size = 1, ...others] = new Set(shapes.map((shape) => shape.at(axis) ?? 1).filter((one) => one !== 1));
    if (others.length === 0) return size;
    throw malformed(`the shapes ${shapes.map((shape) => `[${shape}]`).join(' and ')}`, 'shapes that can be broadcast');
  });
}

export const clampedIndex = (index: number, size: number): number => Math.max(0, Math.min(size - 1, index));
