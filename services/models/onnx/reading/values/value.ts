// What a name in a graph of ONNX stands for while the graph is translated. The graph is read as for a batch of one, so
// that every shape is a list of known numbers, and every tensor belongs to one sample. Layers then compute for each
// sample what the graph computes for that one, and cannot mix samples, wherever the graph moves the batch axis.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Shape } from '@thaw/common/layers/layer-kind.ts';
import type { Layer } from '@thaw/common/model/graph.ts';

export type Value = Constant | Flowing;

/** Fractions are float32. Whole numbers and truth values are float64, which holds every size and index. */
export type Numbers = Float32Array | Float64Array;

/** A tensor that does not depend on the sample. What is computed of such tensors alone is computed at once. */
export interface Constant {
  readonly shape: Shape;
  readonly data: Numbers;
  /** The name of the file's weight whose numbers it has, at most in another order. */
  readonly weight?: string | undefined;
}

/**
 * A tensor that depends on the sample: a layer's output, seen in the shape that the graph has. Reshaping and transposing
 * change only how it is seen. Numbers move when a layer needs them in another order, so that turns cancel.
 */
export interface Flowing {
  readonly shape: Shape;
  readonly layer: Layer;
  /** Where each axis lies in the layer's output: one run, several in a merged axis, and none for a size of 1. */
  readonly axes: readonly (readonly Run[])[];
}

/** So many numbers at equal distances in a layer's output. */
export interface Run {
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

export function range(length: number, start = 0, step = 1): number[] {
  return Array.from({ length }, (_, i) => start + i * step);
}

/** The shape that several are stretched to; shorter ones count from the end. */
export function commonShape(shapes: readonly Shape[]): Shape {
  const rank = Math.max(...shapes.map(({ length }) => length));
  return range(rank, -rank).map((axis) => {
    const [size = 1, ...others] = new Set(shapes.map((shape) => shape.at(axis) ?? 1).filter((one) => one !== 1));
    if (others.length === 0) return size;
    throw malformed(`the shapes ${shapes.map((shape) => `[${shape}]`).join(' and ')}`, 'equal sizes, or 1 in an axis');
  });
}
