import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aTensor } from '../testing/an-onnx-file.ts';
import {
  type Attributes,
  type Input,
  intTensor,
  testCases,
  testRefusals,
  translated,
} from '../testing/an-operation.ts';
import { isInteger } from '../values/constants.ts';
import type { Constant } from '../values/value.ts';

const stored = (dataType: number, value: number) => ({ tensor: aTensor({ dims: [1], dataType, floats: [value] }) });
const square = [[1, 2, 3], [4, 5, 6], [7, 8, 9]]; // biome-ignore format: a matrix

// biome-ignore format: a table
testCases('Constant, ConstantOfShape and Range are folded', [
  ['Constant', [], 3, { value_int: 3 }],
  ['Constant', [], [3, -4], { value_ints: [3, -4] }],
  ['Constant', [], 0.5, { value_float: 0.5 }],
  ['Constant', [], [0.5, 2], { value_floats: [0.5, 2] }],
  ['Constant', [], [2.5], { value: stored(1, 2.5) }],
  ['ConstantOfShape', [intTensor([1, 2])], [[0, 0]]],
  ['ConstantOfShape', [intTensor([2, 1])], [[2.5], [2.5]], { value: stored(1, 2.5) }],
  ['Range', [intTensor(3), intTensor(10), intTensor(3)], [3, 6, 9]],
  ['Range', [intTensor(10), intTensor(4), intTensor(-2)], [10, 8, 6]],
  ['Range', [1, 2, 0.5], [1, 1.5]],
  ['Range', [intTensor(4), intTensor(1), intTensor(1)], []],
], []);

// biome-ignore format: a table
testCases('elementwise rounding, trigonometric, modulo and logical operators are folded', [
  ['Floor', [[-1.5, 1.5]], [-2, 1]],
  ['Ceil', [[-1.5, 1.2]], [-1, 2]],
  ['Round', [[0.5, 1.5, 2.5, -1.5, -2.5, 0.9, 2.6, -1.2]], [0, 2, 2, -2, -2, 1, 3, -1]],
  ['Sign', [[-3, 0, 2]], [-1, 0, 1]],
  ['Sin', [[0, Math.PI / 6]], [0, 0.5]],
  ['Cos', [[0, Math.PI / 3]], [1, 0.5]],
  ['Mod', [intTensor([-4, 7, 5, -7]), intTensor([3, -3, 8, -3])], [2, -2, 5, -1]],
  ['Mod', [intTensor([-4, 7, 5, -7]), intTensor([3, -3, 8, -3])], [-1, 1, 5, -1], { fmod: 1 }],
  ['Equal', [[1, 2, 3], 2], [0, 1, 0]],
  ['Less', [[1, 2, 3], 2], [1, 0, 0]],
  ['LessOrEqual', [[1, 2, 3], 2], [1, 1, 0]],
  ['Greater', [[1, 2, 3], 2], [0, 0, 1]],
  ['GreaterOrEqual', [[1, 2, 3], 2], [0, 1, 1]],
  ['Not', [intTensor([0, 1])], [1, 0]],
  ['And', [intTensor([[0], [1]]), intTensor([0, 1])], [[0, 0], [0, 1]]],
  ['Or', [intTensor([[0], [1]]), intTensor([0, 1])], [[0, 1], [1, 1]]],
  ['Xor', [intTensor([[0], [1]]), intTensor([0, 1])], [[0, 1], [1, 0]]],
], []);

// biome-ignore format: a table
testCases('ReduceProd, CumSum and Trilu are folded', [
  ['ReduceProd', [[[1, 2], [3, 4]]], [[24]]],
  ['ReduceProd', [[[1, 2], [3, 4]], intTensor([-1])], [[2], [12]]],
  ['ReduceProd', [[[1, 2], [3, 4]]], [3, 8], { axes: [0], keepdims: 0 }],
  ['CumSum', [square, intTensor(0)], [[1, 2, 3], [5, 7, 9], [12, 15, 18]]],
  ['CumSum', [square, intTensor(-1)], [[1, 3, 6], [4, 9, 15], [7, 15, 24]]],
  ['Trilu', [square], [[1, 2, 3], [0, 5, 6], [0, 0, 9]]],
  ['Trilu', [square, intTensor(1)], [[0, 2, 3], [0, 0, 6], [0, 0, 0]]],
  ['Trilu', [square, intTensor(-1)], [[0, 0, 0], [4, 0, 0], [7, 8, 0]], { upper: 0 }],
  ['Trilu', [[square.slice(0, 2), square.slice(1)]], [[[1, 0, 0], [4, 5, 0]], [[4, 0, 0], [7, 8, 0]]], { upper: 0 }],
], []);

// biome-ignore format: a table
testCases('GatherND and ScatterND are folded', [
  ['GatherND', [square, intTensor([[0, 1], [-1, -3]])], [2, 7]],
  ['GatherND', [square, intTensor([[[2]], [[0]]])], [[[7, 8, 9]], [[1, 2, 3]]]],
  ['GatherND', [[[[1, 2], [3, 4], [5, 6]], [[7, 8], [9, 10], [11, 12]]], intTensor([[1, 1]])], [[9, 10]]],
  ['ScatterND', [square, intTensor([[0, 2], [1, 0]]), [-1, -2]], [[1, 2, -1], [-2, 5, 6], [7, 8, 9]]],
  ['ScatterND', [square, intTensor([[-1], [0]]), [[0, 1, 0], [2, 0, 2]]], [[2, 0, 2], [4, 5, 6], [0, 1, 0]]],
], []);

test('constant folding preserves the distinction between integer and float tensors', () => {
  const areWhole = (operation: string, inputs: readonly Input[], attributes?: Attributes): boolean =>
    isInteger(translated(operation, inputs, { attributes })[0] as Constant);
  assert.equal(areWhole('Constant', [], { value_int: 1 }), true);
  assert.equal(areWhole('Constant', [], { value_ints: [1] }), true);
  assert.equal(areWhole('Constant', [], { value_float: 1 }), false);
  assert.equal(areWhole('Constant', [], { value_floats: [1] }), false);
  assert.equal(areWhole('ConstantOfShape', [intTensor([2])]), false);
  assert.equal(areWhole('ConstantOfShape', [intTensor([2])], { value: stored(7, 1) }), true);
  assert.equal(areWhole('Range', [intTensor(0), intTensor(2), intTensor(1)]), true);
  assert.equal(areWhole('Range', [0, 2, 1]), false);
  assert.equal(areWhole('Less', [0.5, 2]), true);
});

test('constant folding does not mutate its inputs', () => {
  const x = intTensor([1, 2]);
  translated('CumSum', [x, intTensor(0)]);
  translated('ScatterND', [x, intTensor([[0]]), intTensor([9])]);
  assert.deepEqual(x, intTensor([1, 2]));
});

testRefusals('constant folding rejects unsupported attributes and shapes', 'NotSupported', [
  ['Constant', [], /found the attribute value_string/, { value_string: 'a' }],
  ['ConstantOfShape', [intTensor([2 ** 14, 2 ** 14 + 1])], /at most 33554432 /],
  ['ConstantOfShape', [intTensor([-1])], /constant .*\[-1\]/],
  ['ConstantOfShape', [[2, 1.5]], /constant .*\[2,1\.5\]/],
  ['CumSum', [square, intTensor(0)], /exclusive or reversed/, { exclusive: 1 }],
  ['CumSum', [square, intTensor(0)], /exclusive or reversed/, { reverse: 1 }],
  ['GatherND', [square, intTensor([[0]])], /batch_dims/, { batch_dims: 1 }],
  ['ScatterND', [square, intTensor([[0, 0]]), [1]], /the reduction "add"/, { reduction: 'add' }],
]);

testRefusals('constant folding rejects out-of-range indices and axes', 'ModelInvalid', [
  ['GatherND', [square, intTensor([[0, 3]])], /index 3; .* 3 entries/],
  ['GatherND', [square, intTensor([[-4, 0]])], /found the index -4/],
  ['CumSum', [square, intTensor(2)], /axis 2; .*rank-2/],
  ['CumSum', [square, intTensor(-3)], /found the axis -3/],
  ['CumSum', [square], /found no input 2/],
]);
