// Operators that are supported only through constant folding. Exporters use them to compute shapes, masks and position
// embeddings.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import {
  broadcastConstant,
  computed,
  floats,
  gatheredConstant,
  integers,
  isInteger,
  reducedConstant,
  stridesOf,
  zeros,
} from '../values/constants.ts';
import { type Constant, malformed, range, sizeOf, unsupported } from '../values/value.ts';
import {
  attributeOf,
  type Call,
  constantOf,
  intOf,
  intsOf,
  normalizeAxis,
  type Operation,
  type Operations,
  optionalConstant,
  stringOf,
} from './call.ts';

const constantsOf = (call: Call): Constant[] => call.inputs.map((_, index) => constantOf(call, index));

const each =
  (compute: (a: number, b: number) => number): Operation =>
  (call) =>
    computed(constantsOf(call), compute);

const predicate =
  (holds: (a: number, b: number) => boolean): Operation =>
  (call) =>
    computed(constantsOf(call), (a, b) => Number(holds(a, b)), true);

export const constantOperations: Operations = {
  Constant: constant,
  ConstantOfShape(call) {
    const tensor = attributeOf(call, 'value')?.tensor;
    const { data } = tensor ? call.readTensor(tensor) : floats([0]);
    const shape = Array.from(constantOf(call, 0).data);
    return { shape, data: zeros(shape, data instanceof Float64Array).fill(data[0] ?? 0) };
  },
  Range(call) {
    const [start = 0, limit = 0, step = 1] = constantsOf(call).map(({ data }) => data[0]);
    const shape = [Math.max(0, Math.ceil((limit - start) / step))];
    return { shape, data: zeros(shape, isInteger(constantOf(call, 0))).map((_, i) => start + i * step) };
  },
  Floor: each(Math.floor),
  Ceil: each(Math.ceil),
  // Round half to even.
  Round: each((x) => (Math.abs(x % 1) === 0.5 ? 2 * Math.round(x / 2) : Math.round(x))),
  Sign: each(Math.sign),
  Sin: each(Math.sin),
  Cos: each(Math.cos),
  Mod: (call) => each((a, b) => (intOf(call, 'fmod', 0) === 1 ? a % b : a - Math.floor(a / b) * b))(call),
  Equal: predicate((a, b) => a === b),
  Less: predicate((a, b) => a < b),
  LessOrEqual: predicate((a, b) => a <= b),
  Greater: predicate((a, b) => a > b),
  GreaterOrEqual: predicate((a, b) => a >= b),
  Not: predicate((a) => a === 0),
  And: predicate((a, b) => a !== 0 && b !== 0),
  Or: predicate((a, b) => a !== 0 || b !== 0),
  Xor: predicate((a, b) => a !== b),
  ReduceProd(call) {
    const x = constantOf(call, 0);
    const axes = intsOf(call, 'axes', 1)?.map((axis) => normalizeAxis(x.shape.length, axis)) ?? range(x.shape.length);
    const { shape, data } = reducedConstant(x, axes, (numbers) => elementsOf(Array.from(numbers)));
    return { shape: intOf(call, 'keepdims', 1) === 1 ? shape : shape.filter((_, axis) => !axes.includes(axis)), data };
  },
  Trilu(call) {
    const { shape, data } = constantOf(call, 0);
    const [rows = 1, columns = 1] = shape.slice(-2);
    const [diagonal = 0] = optionalConstant(call, 1)?.data ?? [];
    const side = intOf(call, 'upper', 1) === 1 ? 1 : -1;
    const above = (i: number): number => (i % columns) - (Math.floor(i / columns) % rows) - diagonal;
    return { shape, data: data.map((value, i) => (side * above(i) >= 0 ? value : 0)) };
  },
  CumSum: cumulativeSum,
  GatherND(call) {
    if (intOf(call, 'batch_dims', 0) !== 0) throw unsupported('batch_dims', 'none');
    const { rows, flat, shape } = rowsAt(call);
    return { shape, data: gatheredConstant(flat, 0, rows).data };
  },
  ScatterND(call) {
    const reduction = stringOf(call, 'reduction', 'none');
    if (reduction !== 'none') throw unsupported(`the reduction "${reduction}"`, 'none');
    const { rows, flat, shape } = rowsAt(call);
    const updates = broadcastConstant(constantOf(call, 2), shape).data;
    const [data, length] = [flat.data.slice(), sizeOf(flat, 1)];
    for (const [i, row] of rows.entries()) data.set(updates.subarray(i * length, (i + 1) * length), row * length);
    return { shape: constantOf(call, 0).shape, data };
  },
};

function constant(call: Call): Constant {
  const [value] = call.node.attribute;
  if (value?.tensor) return call.readTensor(value.tensor);
  if (value?.name === 'value_int') return integers([value.int], []);
  if (value?.name === 'value_ints') return integers(value.ints);
  if (value?.name === 'value_float') return floats([value.float], []);
  if (value?.name === 'value_floats') return floats(value.floats);
  throw unsupported(`the attribute ${value?.name}`, 'a tensor or numbers');
}

function cumulativeSum(call: Call): Constant {
  if (intOf(call, 'exclusive', 0) !== 0 || intOf(call, 'reverse', 0) !== 0) {
    throw unsupported('an exclusive or reversed sum', 'a plain one');
  }
  const { shape, data: given } = constantOf(call, 0);
  const axis = normalizeAxis(shape.length, constantOf(call, 1).data[0] ?? 0);
  const [size = 1, stride = 1] = [shape[axis], stridesOf(shape)[axis]];
  const data = given.slice();
  for (let i = 0; i < data.length; i++) {
    if (Math.floor(i / stride) % size > 0) data[i] = (data[i] as number) + (data[i - stride] as number);
  }
  return { shape, data };
}

/** Returns the first input as a matrix, the rows that the second input's coordinates select, and the output shape. */
function rowsAt(call: Call): { readonly flat: Constant; readonly rows: number[]; readonly shape: number[] } {
  const [x, indices] = [constantOf(call, 0), constantOf(call, 1)];
  const depth = indices.shape.at(-1) ?? 1;
  const [outer, inner] = [x.shape.slice(0, depth), x.shape.slice(depth)];
  const rows = range(indices.data.length / depth).map((i) =>
    outer.reduce((row, size, axis) => {
      const index = indices.data[i * depth + axis] as number;
      if (index >= -size && index < size) return row * size + (index < 0 ? index + size : index);
      throw malformed(`the index ${index}`, `an index within ${size} entries`);
    }, 0),
  );
  const flat = { shape: [elementsOf(outer), elementsOf(inner)], data: x.data };
  return { flat, rows, shape: [...indices.shape.slice(0, -1), ...inner] };
}
