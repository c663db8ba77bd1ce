import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  assertNear,
  type Case,
  intTensor,
  symbolicInput,
  testCases,
  testRefusals,
  translated,
} from '../testing/an-operation.ts';
import { modelBuilder } from '../values/model-builder.ts';

const x = [-4, -1, 0, 0.5, 2, 5];
const each = (compute: (value: number) => number): number[] => x.map(compute);
const within = (value: number, low: number, high: number): number => Math.min(high, Math.max(low, value));
const belowZero = (compute: (value: number) => number): number[] => each((one) => (one < 0 ? compute(one) : one));
const softplus = (value: number): number => Math.log(1 + Math.exp(value));
/** The error function of x, from tables. */
const erf = [-1, -0.8427008, 0, 0.5204999, 0.9953223, 1];

// biome-ignore format: a table
testCases('arithmetic broadcasts its operands, whichever of them is symbolic', [
  ['Add', [[[1], [2]], [10, 20]], [[11, 21], [12, 22]]],
  ['Add', [[1, 2], 3], [4, 5]],
  ['Sub', [[[1], [2]], [10, 20]], [[-9, -19], [-8, -18]]],
  ['Sub', [[1, 2], 3], [-2, -1]],
  ['Sub', [3, [1, 5]], [2, -2]],
  ['Mul', [[1, 2], 3], [3, 6]],
  ['Div', [[1, 2], 4], [0.25, 0.5]],
  ['Div', [[1, 6], [4, 2]], [0.25, 3]],
  ['Max', [[1, 6], 4], [4, 6]],
  ['Min', [[1, 6], [4, 5], 2], [1, 2]],
  ['Sum', [[1, 2], [3, 4], 5], [9, 11]],
  ['Mean', [[1, 2], [3, 5], 5], [3, 4]],
], [0, 1]);

// biome-ignore format: a table
testCases('math functions match their definitions', [
  ['Neg', [x], each((one) => -one)],
  ['Abs', [x], each(Math.abs)],
  ['Exp', [x], each(Math.exp)],
  ['Erf', [x], erf],
  ['Softplus', [x], each(softplus)],
  ['Log', [[1, Math.E]], [0, 1]],
  ['Sqrt', [[4, 0.25]], [2, 0.5]],
  ['Reciprocal', [[4, -0.5]], [0.25, -2]],
  ['Clip', [x, -1, 1], [-1, -1, 0, 0.5, 1, 1]],
  ['Clip', [x, 0, 3], [0, 0, 0, 0.5, 2, 3]],
  ['Clip', [x, null, 1], [-4, -1, 0, 0.5, 1, 1]],
  ['Clip', [x, 1], [1, 1, 1, 1, 2, 5]],
  ['Clip@9', [x], [-2, -1, 0, 0.5, 2, 3], { min: -2, max: 3 }],
]);

// biome-ignore format: a table
testCases('activations have the formulas and defaults of ONNX', [
  ['Relu', [x], belowZero(() => 0)],
  ['LeakyRelu', [x], belowZero((one) => 0.01 * one)],
  ['LeakyRelu', [x], belowZero((one) => 0.25 * one), { alpha: 0.25 }],
  ['PRelu', [[[-2, 2], [-2, 2]], [[0.5], [3]]], [[-1, 2], [-6, 2]]],
  ['Elu', [x], belowZero(Math.expm1)],
  ['Elu', [x], belowZero((one) => 0.5 * Math.expm1(one)), { alpha: 0.5 }],
  ['Selu', [x], belowZero((one) => 1.67326319 * Math.expm1(one)).map((one) => 1.05070102 * one)],
  ['Selu', [x], belowZero((one) => 2 * Math.expm1(one)).map((one) => 3 * one), { alpha: 2, gamma: 3 }],
  ['Sigmoid', [x], each((one) => (1 + Math.tanh(one / 2)) / 2)],
  ['Tanh', [x], each(Math.tanh)],
  ['Gelu', [[-1, 2]], [-0.1586553, 1.9544997]],
  ['Gelu', [x], each((one) => (one / 2) * (1 + Math.tanh(Math.sqrt(2 / Math.PI) * (one + 0.044715 * one ** 3)))), { approximate: 'tanh' }],
  ['Mish', [x], each((one) => one * Math.tanh(softplus(one)))],
  ['HardSwish', [x], each((one) => one * within(one / 6 + 0.5, 0, 1))],
  ['HardSigmoid', [x], each((one) => within(0.2 * one + 0.5, 0, 1))],
  ['HardSigmoid', [x], each((one) => within(one / 6 + 0.5, 0, 1)), { alpha: 1 / 6 }],
  ['HardSigmoid', [x], each((one) => within(one / 6 + 0.25, 0, 1)), { alpha: 1 / 6, beta: 0.25 }],
]);

const powers = (bases: readonly number[], exponents: readonly number[]): Case[] =>
  exponents.map((exponent) => ['Pow', [bases, exponent], bases.map((base) => base ** exponent)]);

// biome-ignore format: a table
testCases('Pow supports negative bases for integer exponents up to 8, and positive bases for any exponent', [
  ...powers([-2, 0.5], [1, 2, 3, 8, -1, -2]),
  ...powers([4, 0.5], [0, 0.5, -0.5, 1.5, 9]),
  ...powers([0], [0.5]),
  ['Pow', [[2, 3], [3, 2]], [8, 9]],
]);

testCases('the exponent of Pow may be a symbolic tensor', [['Pow', [2, [3, -1]], [8, 0.5]]], [1]);

// biome-ignore format: a table
testCases('integers truncate toward 0, and booleans are 0 or 1', [
  ['Div', [intTensor([7, -7]), intTensor(2)], [3, -3]],
  ['Div', [intTensor([7, -7]), 2], [3.5, -3.5]],
  ['Pow', [intTensor([2, 5]), 0.5], [1, 2]],
  ['Pow', [[-2, -3], [3, 2]], [-8, 9]],
  ['Cast', [[1.7, -1.7]], [1, -1], { to: 7 }],
  ['Cast', [[0.5, 0, -3]], [1, 0, 1], { to: 9 }],
  ['CastLike', [[1.7], intTensor(0)], [1]],
  ['CastLike', [[1.7], 0], [1.7]],
  ['IsNaN', [[1, Number.NaN]], [0, 1]],
], []);

test('an ONNX Cast to float converts integer constants and has no effect on runtime tensors', () => {
  const sample = symbolicInput([2]);
  const cast = (input: typeof sample) => translated('Cast', [input], { attributes: { to: 10 } })[0];
  assert.deepEqual(cast(intTensor([3])), { shape: [1], data: Float32Array.of(3) });
  assert.equal(cast(sample), sample);
  assert.deepEqual(translated('IsNaN', [sample]), [intTensor(0)]);
});

// biome-ignore format: a table
testCases('a constant condition selects between constants and symbolic tensors', [
  ['Where', [intTensor([1, 0]), [[1], [2]], [8, 9]], [[1, 9], [2, 9]]],
  ['Where', [intTensor([[1], [1]]), [1, 2], 9], [[1, 2], [1, 2]]],
  ['Where', [intTensor(0), 0, [8, 9]], [8, 9]],
], [1, 2]);

// biome-ignore format: a table
testCases('a mask may contain infinities, although weights may not', [
  ['Max', [[1, 2], [Number.NEGATIVE_INFINITY, 3]], [1, 3]],
  ['Min', [[1, 2], [0, Number.POSITIVE_INFINITY]], [0, 2]],
]);

test('an ONNX Add or Div with a finite, nonzero scalar is imported as a Rescaling layer', () => {
  const kindOf = (operation: string, number: number): string => {
    const net = modelBuilder();
    translated(operation, [symbolicInput([2], net), number], { net });
    return net.latest().kind;
  };
  assert.deepEqual([kindOf('Add', -3), kindOf('Div', 4)], ['Rescaling', 'Rescaling']);
  assert.deepEqual([kindOf('Add', Number.NEGATIVE_INFINITY), kindOf('Div', 0)], ['Arithmetic', 'Arithmetic']);
});

testRefusals('integer casts, Where conditions and Clip bounds must be constant', 'NotSupported', [
  ['Cast', [symbolicInput([2])], /cast .* to int64/, { to: 7 }],
  ['Where', [symbolicInput([2]), 1, 2], /"input0" depends/],
  ['Clip', [x, symbolicInput([1])], /"input1" depends/],
]);

test('an ONNX activation is imported as one layer, or constant-folded if its input is constant', () => {
  for (const [operation, attributes, activation] of [
    ['HardSigmoid', { alpha: 1 / 6 }, 'hard_sigmoid6'],
    ['Elu', {}, 'elu'],
  ] as const) {
    const net = modelBuilder();
    translated(operation, [symbolicInput([2], net)], { attributes, net });
    assert.deepEqual(
      [...net.layers.values()].slice(1).map(({ config }) => config.activation),
      [activation],
    );
  }
  assertNear(translated('Sigmoid', [[0, Math.log(3)]])[0], [0.5, 0.75]);
  assertNear(translated('Tanh', [[0, Math.log(2)]])[0], [0, 0.6]);
});

test('the ONNX Where operator returns integers for integer inputs', () => {
  assert.deepEqual(translated('Where', [intTensor([1, 0]), intTensor(3), intTensor([4, 5])]), [intTensor([3, 5])]);
});
