// Products of matrices. One with a constant matrix is a Dense layer, which can have an adapter.

import { elementsOf } from '@thaw/common/model/weights/parameters.ts';
import type { SourceNames } from '../../source-names.ts';
import { product, stretched, sum } from '../values/arithmetic.ts';
import { alongAxis, arranged } from '../values/arrange.ts';
import { multipliedConstants, transposedConstant } from '../values/constants.ts';
import { reshaped, transposed } from '../values/move.ts';
import type { Network } from '../values/network.ts';
import { sumAlong } from '../values/reduce.ts';
import {
  type Constant,
  commonShape,
  isConstant,
  malformed,
  range,
  sizeOf,
  unsupported,
  type Value,
} from '../values/value.ts';
import { runsOf, viewOf } from '../values/views.ts';
import { allInputs, type Call, floatOf, inputOf, intOf, namesOf, type Operations, textOf } from './call.ts';

export const productOperations: Operations = {
  MatMul(call) {
    const { net } = call;
    const [left, right] = [inputOf(call, 0), inputOf(call, 1)];
    if (!isConstant(left) && isMatrix(right))
      return dense(net, left, { kernel: right, names: namesOf(call, 'kernel') });
    // A vector counts as a matrix of one row on the left, and of one column on the right.
    const [isRow, isColumn] = [left.shape.length === 1, right.shape.length === 1];
    const rows = isRow ? reshaped(net, left, [1, ...left.shape]) : left;
    const result = multiplied(net, rows, isColumn ? reshaped(net, right, [...right.shape, 1]) : right);
    const { length } = result.shape;
    const isAdded = (axis: number): boolean => (isRow && axis === length - 2) || (isColumn && axis === length - 1);
    return reshaped(net, result, result.shape.filter((_, axis) => !isAdded(axis))); // biome-ignore format: a line
  },
  Gemm(call) {
    const { net } = call;
    const [left, right] = ['transA', 'transB'].map((name, index) =>
      intOf(call, name, 0) === 1 ? transposed(inputOf(call, index), [1, 0]) : inputOf(call, index),
    ) as [Value, Value];
    const [alpha, beta, bias] = [floatOf(call, 'alpha', 1), floatOf(call, 'beta', 1), call.inputs[2]];
    const isPlain = !bias || (isConstant(bias) && beta === 1 && bias.shape.join() === String(right.shape[1]));
    if (!isConstant(left) && isMatrix(right) && alpha === 1 && isPlain) {
      const names = { ...namesOf(call, 'kernel', 'bias'), isTransposed: intOf(call, 'transB', 0) === 1 };
      return dense(net, left, { kernel: right, bias: bias as Constant | undefined, names });
    }
    const scaled = product(net, multiplied(net, left, right), alpha);
    return bias ? sum(net, scaled, product(net, bias, beta)) : scaled;
  },
  Einsum: einsum,
};

function isMatrix(x: Value): x is Constant {
  return isConstant(x) && x.shape.length === 2;
}

interface Linear {
  readonly kernel: Constant;
  readonly bias?: Constant | undefined;
  readonly names?: SourceNames;
}

function dense(net: Network, x: Value, { kernel, bias, names }: Linear): Value {
  if (x.shape.at(-1) !== sizeOf(kernel, 0)) throw unfit(x, kernel);
  const isVector = elementsOf(x.shape) === x.shape.at(-1);
  const config = { units: sizeOf(kernel, 1), use_bias: bias !== undefined, ...(isVector && { alike: true }) };
  return alongAxis(net, x, x.shape.length - 1, {
    kind: 'Dense',
    config,
    weights: { kernel, bias },
    ...(names && { names }),
  });
}

function unfit(left: Value, right: Value): Error {
  return malformed(`the shapes [${left.shape}] and [${right.shape}]`, 'matrices that can be multiplied');
}

function turned(x: Value): Value {
  const { length } = x.shape;
  return transposed(x, [...range(length - 2), length - 1, length - 2]);
}

/** Multiplies the matrices in the last two axes. The axes before them are stretched. */
function multiplied(net: Network, left: Value, right: Value): Value {
  const [rows = 0, inner = 0] = left.shape.slice(-2);
  const [shared, columns = 0] = right.shape.slice(-2);
  if (inner !== shared) throw unfit(left, right);
  if (!isConstant(left) && isMatrix(right)) return dense(net, left, { kernel: right });
  if (isMatrix(left) && !isConstant(right)) {
    return turned(dense(net, turned(right), { kernel: transposedConstant(left, [1, 0]) }));
  }
  const outer = commonShape([left.shape.slice(0, -2), right.shape.slice(0, -2)]);
  const [a, b] = [left, right].map((x) => stretched(net, x, [...outer, 1, 1])) as [Value, Value];
  const [count, shape] = [elementsOf(outer), [...outer, rows, columns]];
  if (isConstant(a) && isConstant(b)) {
    const { data } = multipliedConstants(
      { ...a, shape: [count, rows, inner] },
      { ...b, shape: [count, inner, columns] },
    );
    return { shape, data };
  }
  const order = range(shape.length);
  // Keys mostly lie as rows. The product reads them so, which is faster than turning them.
  const isTransposed = !isConstant(b) && runsOf(b, [shape.length - 2]).at(-1)?.stride === 1;
  const inputs = [
    arranged(net, a, order, [count, rows, inner]),
    isTransposed
      ? arranged(net, turned(b), order, [count, columns, inner])
      : arranged(net, b, order, [count, inner, columns]),
  ];
  return viewOf(net.add({ kind: 'MatrixProduct', config: { transposed: isTransposed }, inputs }), shape);
}

/** A tensor with a letter for each axis. */
interface Term {
  readonly value: Value;
  readonly letters: readonly string[];
}

/** Translates a product of two tensors in Einstein's notation into one of matrices. */
function einsum(call: Call): Value {
  const { net } = call;
  const equation = textOf(call, 'equation', '').replaceAll(' ', '');
  const [, ...parts] = /^([a-z]+),([a-z]+)->([a-z]*)$/i.exec(equation) ?? [];
  const [ofLeft = [], ofRight = [], wanted = []] = parts.map((part) => [...part]);
  if (parts.length === 0 || parts.some((part) => new Set(part).size < part.length)) {
    throw unsupported(`the equation "${equation}"`, 'a product of two tensors with a letter for each axis');
  }
  const [x, y] = allInputs(call) as [Value, Value];
  const [left, right] = [{ value: x, letters: ofLeft }, { value: y, letters: ofRight }]; // biome-ignore format: a pair
  const both = ofLeft.filter((letter) => ofRight.includes(letter));
  const [outer, inner] = [true, false].map((isKept) => both.filter((letter) => wanted.includes(letter) === isKept)) as [
    string[],
    string[],
  ];
  const own = ({ letters }: Term): string[] => letters.filter((letter) => !both.includes(letter));
  const sizes = ({ value, letters }: Term, some: readonly string[]) =>
    some.map((letter) => sizeOf(value, letters.indexOf(letter)));
  const matrices = (term: Term, rows: readonly string[], columns: readonly string[]): Value => {
    const order = [...outer, ...rows, ...columns].map((letter) => term.letters.indexOf(letter));
    const shape = [...sizes(term, outer), elementsOf(sizes(term, rows)), elementsOf(sizes(term, columns))];
    return reshaped(net, transposed(term.value, order), shape);
  };
  const flat = multiplied(net, matrices(left, own(left), inner), matrices(right, inner, own(right)));
  const letters = [...outer, ...own(left), ...own(right)];
  const whole = reshaped(net, flat, [
    ...flat.shape.slice(0, -2),
    ...sizes(left, own(left)),
    ...sizes(right, own(right)),
  ]);
  const summed = letters.filter((letter) => !wanted.includes(letter));
  const ordered = transposed(
    whole,
    [...wanted, ...summed].map((letter) => letters.indexOf(letter)),
  );
  return reshaped(
    net,
    sumAlong(net, ordered, range(summed.length, wanted.length)),
    ordered.shape.slice(0, wanted.length),
  );
}
