// Constant folding for shapes, masks, position embeddings and weights that the graph transforms before use.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Shape } from '@thaw/graph/layers/layer-kind.ts';
import { broadcastShape, type Constant, type Numbers, range, sizeOf, unsupported } from './value.ts';

/** Maximum element count of a folded constant: 1 GB in float32. */
const elementsMax = 2 ** 28;
/** The lower limit for a constant that is larger than its inputs, because a few bytes of a file can ask for any size. */
const generatedBytesMax = 2 ** 27;

export function scalar(value: number): Constant {
  return { shape: [], data: Float32Array.of(value) };
}

export function floats(values: readonly number[], shape: Shape = [values.length]): Constant {
  return { shape, data: Float32Array.from(values) };
}

export function integers(values: readonly number[], shape: Shape = [values.length]): Constant {
  return { shape, data: Float64Array.from(values) };
}

export function isInteger({ data }: Constant): boolean {
  return data instanceof Float64Array;
}

/** Allocates integer or float zeros for a result that is computed from `inputs`. */
export function zeros(shape: Shape, asIntegers: boolean, inputs: readonly Constant[] = []): Numbers {
  const given = inputs.reduce((sum, { data }) => sum + data.length, 0);
  const limit = Math.min(elementsMax, given + generatedBytesMax / (asIntegers ? 8 : 4));
  const length = elementsOf(shape);
  if (length <= limit && shape.every((size) => Number.isInteger(size) && size >= 0)) {
    return asIntegers ? new Float64Array(length) : new Float32Array(length);
  }
  throw unsupported(`a constant of shape [${shape}]`, `at most ${limit} elements`);
}

export function stridesOf(shape: Shape): number[] {
  return shape.map((_, axis) => elementsOf(shape.slice(axis + 1)));
}

/** Gathers a constant into a new shape. `offsets` lists, per axis, the element offset of each index. */
function read(x: Constant, offsets: readonly (readonly number[])[]): Constant {
  const shape = offsets.map(({ length }) => length);
  const data = zeros(shape, isInteger(x), [x]);
  if (data.length === 0) return { shape, data };
  // Size-1 axes only shift the start, and the innermost remaining axis is a plain loop.
  const start = offsets.reduce((sum, along) => (along.length === 1 ? sum + (along[0] as number) : sum), 0);
  const [innermost = [0], ...outer] = offsets.filter(({ length }) => length !== 1).reverse();
  const from = x.data;
  let at = 0;
  const walk = (depth: number, offset: number): void => {
    if (depth >= 0) for (const axisOffset of outer[depth] as readonly number[]) walk(depth - 1, offset + axisOffset);
    else for (let i = 0; i < innermost.length; i++) data[at++] = from[offset + (innermost[i] as number)] as number;
  };
  walk(outer.length - 1, start);
  return { shape, data };
}

function offsetsOf({ shape }: Constant): number[][] {
  return stridesOf(shape).map((stride, axis) => range(shape[axis] as number, 0, stride));
}

export function transposedConstant(x: Constant, order: readonly number[]): Constant {
  const moved = order.filter((axis) => sizeOf(x, axis) !== 1);
  const isInOrder = moved.every((axis, i) => axis > (moved[i - 1] ?? -1));
  if (isInOrder) return { ...x, shape: order.map((axis) => sizeOf(x, axis)) };
  const offsets = offsetsOf(x);
  const permuted = order.map((axis) => offsets[axis] ?? []);
  return { ...read(x, permuted), weight: x.weight };
}

export function gatheredConstant(x: Constant, axis: number, indices: readonly number[]): Constant {
  const stride = stridesOf(x.shape)[axis] as number;
  const offsets = indices.map((index) => index * stride);
  return read(x, offsetsOf(x).with(axis, offsets));
}

export function broadcastConstant(x: Constant, shape: Shape): Constant {
  if (elementsOf(shape) === x.data.length) return { ...x, shape };
  const strides = stridesOf(x.shape);
  const strideAt = (axis: number): number => (x.shape.at(axis) === 1 ? 0 : (strides.at(axis) ?? 0));
  const offsets = shape.map((size, axis) => range(size, 0, strideAt(axis - shape.length)));
  return read(x, offsets);
}

export function joinedConstants(parts: readonly Constant[], axis: number, shape: Shape): Constant {
  const data = zeros(shape, parts.every(isInteger), parts);
  const rows = data.length === 0 ? 0 : elementsOf(shape.slice(0, axis));
  let at = 0;
  for (let row = 0; row < rows; row++) {
    for (const part of parts) {
      const length = part.data.length / rows;
      data.set(part.data.subarray(row * length, (row + 1) * length), at);
      at += length;
    }
  }
  return { shape, data };
}

/** Applies a function elementwise to up to three constants. Integer results are truncated toward 0. */
export function computed(
  inputs: readonly Constant[],
  compute: (a: number, b: number, c: number) => number,
  asIntegers = inputs.every(isInteger),
): Constant {
  const shape = broadcastShape(inputs.map((input) => input.shape));
  const data = zeros(shape, asIntegers, inputs);
  const [a = data, b = a, c = a] = inputs.map((input) => broadcastConstant(input, shape).data);
  for (let i = 0; i < data.length; i++) {
    const value = compute(a[i] as number, b[i] as number, c[i] as number);
    data[i] = asIntegers ? Math.trunc(value) : value;
  }
  return { shape, data };
}

/** Reduces along `axes`, which keep a size of 1. */
export function reducedConstant(x: Constant, axes: readonly number[], fold: (numbers: Numbers) => number): Constant {
  const kept = range(x.shape.length).filter((axis) => !axes.includes(axis));
  const rows = transposedConstant(x, [...kept, ...axes]).data;
  const shape = x.shape.map((size, axis) => (axes.includes(axis) ? 1 : size));
  const length = rows.length / elementsOf(shape);
  return {
    shape,
    data: zeros(shape, isInteger(x), [x]).map((_, row) => fold(rows.subarray(row * length, (row + 1) * length))),
  };
}

/** Multiplies matrices: [count, rows, inner] with [count, inner, columns]. */
export function multipliedConstants(left: Constant, right: Constant): Constant {
  const [count = 0, rows = 0, inner = 0] = left.shape;
  const columns = sizeOf(right, 2);
  const data = zeros([count, rows, columns], false, [left, right]);
  for (let row = 0; row < count * rows; row++) {
    const matrix = Math.floor(row / rows) * inner * columns;
    for (let column = 0; column < columns; column++) {
      let sum = 0;
      for (let i = 0; i < inner; i++) {
        sum += (left.data[row * inner + i] as number) * (right.data[matrix + i * columns + column] as number);
      }
      data[row * columns + column] = sum;
    }
  }
  return { shape: [count, rows, columns], data };
}

/** Computes the error function with its power series. For |x| >= 4, it rounds to ±1 in float32. */
export function erf(x: number): number {
  if (Math.abs(x) >= 4) return Math.sign(x);
  let [sum, term] = [0, x];
  for (let n = 0; n < 80; n++) {
    sum += term / (2 * n + 1);
    term *= (-x * x) / (n + 1);
  }
  return (2 / Math.sqrt(Math.PI)) * sum;
}
