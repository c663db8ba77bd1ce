// Tracing versions of tfjs' data movement operations (reshape, slice, gather and others) and constants.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Value } from './program.ts';
import type { Recording, Shape } from './recording.ts';
import { constantValue, isConstant, rowsOf } from './values.ts';

type Numbers = ArrayLike<number>;
type Pair = readonly [number, number];

export function shapeOps(recording: Recording) {
  const { add, isDynamic } = recording;
  const slice = (x: Value, begin: Shape, size: Shape): Value => {
    const isRowSlice = begin.every((start, axis) => axis === 0 || (start === 0 && size[axis] === x.shape[axis]));
    if (isConstant(x) && isRowSlice) return constantRows(recording, x, { first: begin[0] as number, size });
    const sliceSizes = size.map((length, axis) => ((begin[axis] as number) + length === x.shape[axis] ? -1 : length));
    invariant(!sliceSizes.some((length) => length > 0 && isDynamic(length)), `${x.name} is sliced to a dynamic length`);
    return add({ kind: 'slice', begin, size: sliceSizes }, [x], size);
  };
  const concat = (parts: readonly Value[], axis = 0): Value => {
    const [one] = parts;
    invariant(one !== undefined, 'concat has at least one input');
    const along = axis < 0 ? axis + one.rank : axis;
    const length = parts.reduce((sum, { shape }) => sum + (shape[along] as number), 0);
    return parts.length === 1 ? one : add({ kind: 'concat', axis: along }, parts, one.shape.with(along, length));
  };
  const pad = (x: Value, sides: readonly Pair[]): Value =>
    add(
      { kind: 'pad', sides },
      [x],
      x.shape.map((size, axis) => (sides[axis] ?? [0, 0]).reduce((sum, side) => sum + side, size)),
    );
  const tensor = (values: Numbers, shape: Shape): Value => constantOf(recording, values, shape);
  return {
    reshape: (x: Value, shape: Shape) => reshaped(recording, x, shape),
    transpose: (x: Value, order: Shape) => transposed(recording, x, order),
    slice,
    slice3d: slice,
    split: (x: Value, count: number, axis: number) => {
      const size = x.shape.with(axis, (x.shape[axis] as number) / count);
      const length = size[axis] as number;
      return Array.from({ length: count }, (_, part) => slice(x, size.map((_, i) => (i === axis ? part * length : 0)), size)); // biome-ignore format: a line
    },
    concat,
    concat3d: concat,
    pad3d: pad,
    pad4d: pad,
    gather: (table: Value, indices: Value, axis = 0) =>
      add({ kind: 'gather', axis }, [table, indices], table.shape.toSpliced(axis, 1, ...indices.shape)),
    cast: (x: Value, type: 'float32' | 'int32') => (x.type === type ? x : add({ kind: 'cast' }, [x], x.shape, type)),
    tensor,
    tensor1d: (values: Numbers) => tensor(values, [values.length]),
    tensor2d: tensor,
    tensor4d: tensor,
    scalar: (value: number) => recording.valueFor(value),
  };
}

function reshaped({ add, shapeValue }: Recording, x: Value, targetShape: Shape): Value {
  const rest = elementsOf(x.shape) / -elementsOf(targetShape);
  const shape = targetShape.map((size) => (size === -1 ? rest : size));
  if (x.producer.kind === 'constant') return { ...x, shape, rank: shape.length };
  const { producer } = x;
  // Fuse consecutive reshapes.
  const from =
    producer.kind === 'operation' && producer.operation.kind === 'reshape' ? (producer.inputs[0] as Value) : x;
  return from.shape.join() === shape.join() ? from : add({ kind: 'reshape' }, [from, shapeValue(shape)], shape);
}

function transposed({ add }: Recording, x: Value, order: Shape): Value {
  const { producer } = x;
  if (producer.kind === 'operation' && producer.operation.kind === 'transpose') {
    const before = producer.operation.order;
    // Inverse transposes cancel out.
    if (order.every((axis, at) => before[axis] === at)) return producer.inputs[0] as Value;
  }
  const shape = order.map((axis) => x.shape[axis] as number);
  return add({ kind: 'transpose', order }, [x], shape);
}

/** Slices rows from a constant. If the row count is the dynamic sequence length, the slice happens at run time. */
function constantRows(
  { add, isDynamic, dynamicSize, nameOf }: Recording,
  x: Value,
  { first, size }: { readonly first: number; readonly size: Shape },
): Value {
  const [rows = 0, ...row] = size;
  const length = (x.shape[0] as number) - first;
  if (rows === x.shape[0]) return x;
  const part = rowsOf({ name: nameOf('rows'), shape: [isDynamic(rows) ? length : rows, ...row] }, x, first);
  return isDynamic(rows) ? add({ kind: 'take' }, [part, dynamicSize(rows)], size) : part;
}

/**
 * Records a constant. A constant whose shape depends on the sequence length must be a causal mask, with the same value
 * everywhere above the diagonal.
 */
function constantOf({ add, isDynamic, dynamicSize, nameOf }: Recording, values: Numbers, shape: Shape): Value {
  if (!shape.some(isDynamic))
    return constantValue({ name: nameOf('constant'), shape }, () => Float32Array.from(values));
  const [rows = 0, columns = 0] = shape.slice(-2);
  const above = values[1] as number;
  const isCausalMask = Array.from(values).every(
    (value, i) => value === (i % columns > Math.floor(i / columns) ? above : 0),
  );
  // RoPE angle tables fail this check.
  if (rows !== columns || values.length !== rows * columns || !isCausalMask)
    throw new ThawError('NotSupported', 'a constant that depends on the sequence length cannot be exported');
  return add({ kind: 'above', value: above }, [dynamicSize(rows)], [rows, columns]);
}
