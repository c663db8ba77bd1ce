import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNear, intTensor, testCases, testRefusals, translated } from '../testing/an-operation.ts';

const x = [[1, 2, 3], [4, 5, 6]]; // biome-ignore format: a matrix
const line = [1, 2, 3, 4, 5];

// biome-ignore format: a table
testCases('shape, reshape and transpose operators follow the ONNX spec', [
  ['Dropout', [x], x],
  ['Identity', [x], x],
  ['Shape', [[x]], [1, 2, 3]],
  ['Shape', [[x]], [2], { start: 1, end: -1 }],
  ['Size', [x], 6],
  ['Reshape', [x, intTensor([3, -1])], [[1, 2], [3, 4], [5, 6]]],
  ['Reshape', [x, intTensor([-1, 0, 1])], [[[1], [2], [3]], [[4], [5], [6]]]],
  ['Flatten', [[x]], [[1, 2, 3, 4, 5, 6]]],
  ['Flatten', [[x]], x, { axis: -1 }],
  ['Squeeze', [[[[1], [2]]]], [1, 2]],
  ['Squeeze', [[[[1], [2]]], intTensor([-1])], [[1, 2]]],
  ['Squeeze@11', [[[[1], [2]]]], [[1], [2]], { axes: [0] }],
  ['Unsqueeze', [[1, 2], intTensor([-1, 0])], [[[1], [2]]]],
  ['Unsqueeze@11', [x], [[[1, 2, 3]], [[4, 5, 6]]], { axes: [1] }],
  ['Transpose', [x], [[1, 4], [2, 5], [3, 6]]],
  ['Transpose', [[x]], [[[1], [2], [3]], [[4], [5], [6]]], { perm: [1, 2, 0] }],
]);

// biome-ignore format: a table
testCases('Concat, Expand, Tile and Gather follow the ONNX spec', [
  ['Concat', [x, [[7], [8]]], [[1, 2, 3, 7], [4, 5, 6, 8]], { axis: -1 }],
  ['Concat', [x, [[7, 8, 9]]], [...x, [7, 8, 9]], { axis: 0 }],
  ['Expand', [[[1], [2]], intTensor([2, 1, 2])], [[[1, 1], [2, 2]], [[1, 1], [2, 2]]]],
  ['Tile', [[[1, 2]], intTensor([2, 3])], [[1, 2, 1, 2, 1, 2], [1, 2, 1, 2, 1, 2]]],
  ['Gather', [x, intTensor(1)], [4, 5, 6]],
  ['Gather', [x, intTensor([[-1, 0]])], [[[3, 1]], [[6, 4]]], { axis: 1 }],
]);

// biome-ignore format: a table
testCases('Slice supports negative indices and steps, and clamps its bounds', [
  ['Slice', [line, intTensor([1]), intTensor([-1])], [2, 3, 4]],
  ['Slice', [line, intTensor([-99]), intTensor([99]), intTensor([0]), intTensor([2])], [1, 3, 5]],
  ['Slice', [line, intTensor([99]), intTensor([-99]), intTensor([0]), intTensor([-2])], [5, 3, 1]],
  ['Slice', [line, intTensor([-2]), intTensor([0]), intTensor([0]), intTensor([-1])], [4, 3, 2]],
  ['Slice', [line, intTensor([-99]), intTensor([-99]), intTensor([0]), intTensor([-1])], [1]],
  ['Slice', [line, intTensor([3]), intTensor([1])], []],
  ['Slice', [x, intTensor([1, 0]), intTensor([3, 1]), intTensor([-1, 0])], [[2, 3]]],
  ['Slice@9', [x], [[2], [5]], { starts: [1], ends: [2], axes: [1] }],
]);

test('the ONNX Split operator uses the given sizes, or else equal parts with a shorter last part', () => {
  const even = translated('Split', [line], { outputs: 3 });
  const given = translated('Split', [x, intTensor([1, 2])], { outputs: 2, attributes: { axis: 1 } });
  const expected = [[1, 2], [3, 4], [5], [[1], [4]], [[2, 3], [5, 6]]]; // biome-ignore format: tensors
  assert.deepEqual([even.length, given.length], [3, 2]);
  for (const [i, part] of expected.entries()) assertNear([...even, ...given][i], part);
});

// biome-ignore format: a table
testCases('Pad supports constant, edge, reflect and wrap modes, and negative padding crops', [
  ['Pad', [x, intTensor([1, 0, 0, 2])], [[0, 0, 0, 0, 0], [1, 2, 3, 0, 0], [4, 5, 6, 0, 0]]],
  ['Pad', [x, intTensor([1, -1]), 0.5, intTensor([-1])], [[0.5, 1, 2], [0.5, 4, 5]]],
  ['Pad', [line, intTensor([-1, -2]), 9], [2, 3]],
  ['Pad@9', [[1, 2]], [1, 2, 7], { pads: [0, 1], value: 7 }],
  ['Pad', [[1, 2, 3], intTensor([2, 1])], [1, 1, 1, 2, 3, 3], { mode: 'edge' }],
  ['Pad', [[1, 2, 3], intTensor([2, 2])], [3, 2, 1, 2, 3, 2, 1], { mode: 'reflect' }],
  ['Pad', [[1, 2, 3], intTensor([2, 1])], [2, 3, 1, 2, 3, 1], { mode: 'wrap' }],
  ['Pad', [[1, 2], intTensor([3, 0])], [2, 1, 2, 1, 2], { mode: 'wrap' }],
  ['Pad', [[1, 2], intTensor([2, 0])], [0, 0, 1, 2]],
]);

test('padding an integer tensor preserves its type', () => {
  assert.deepEqual(translated('Pad', [intTensor([4, 5]), intTensor([1, 0]), intTensor(1)]), [intTensor([1, 4, 5])]);
});

/** Eight channels of one row and two columns. */
const deep = [[0, 1, 2, 3, 4, 5, 6, 7].map((channel) => [[channel, channel + 10]])];
const wide = [[[[0, 2, 10, 12], [4, 6, 14, 16]], [[1, 3, 11, 13], [5, 7, 15, 17]]]]; // biome-ignore format: a tensor

// biome-ignore format: a table
testCases('DepthToSpace and SpaceToDepth move values between channels and pixel blocks', [
  ['DepthToSpace', [deep], wide, { blocksize: 2 }],
  ['DepthToSpace', [deep], [[[[0, 1, 10, 11], [2, 3, 12, 13]], [[4, 5, 14, 15], [6, 7, 16, 17]]]], { blocksize: 2, mode: 'CRD' }],
  ['SpaceToDepth', [wide], deep, { blocksize: 2 }],
  ['DepthToSpace', [[[0, 1, 2, 3].map((channel) => [[channel]])]], [[[[0, 1], [2, 3]]]], { blocksize: 2, mode: 'CRD' }],
  ['DepthToSpace', [[[0, 1, 2, 3].map((channel) => [[channel]])]], [[[[0, 1], [2, 3]]]], { blocksize: 2 }],
]);

testRefusals('invalid shapes, permutations and indices are rejected', 'ModelInvalid', [
  ['Reshape', [x, intTensor([4, -1])], /found the shape \[4,1\.5\] for a tensor of \[2,3\]/],
  ['Reshape', [x, intTensor([0, 3])], /found the shape \[0,3\]/, { allowzero: 1 }],
  ['Transpose', [x], /permutation \[1,1\]/, { perm: [1, 1] }],
  ['Gather', [x, intTensor(2)], /index 2; .* 2 entries/],
  ['Gather', [x, intTensor(-3)], /index .* 2 entries/],
  ['Concat', [x, [[1, 2]]], /\[2,3\].*\[1,2\]/, { axis: 0 }],
  ['Expand', [x, intTensor([2])], /found the shapes \[2,3\] and \[2\]/],
  ['Slice', [line, intTensor([0]), intTensor([1]), intTensor([0]), intTensor([0])], /found a step of 0/],
]);

testRefusals('an unknown Pad mode is rejected', 'NotSupported', [
  ['Pad', [line, intTensor([1, 1])], /found the mode "symmetric"/, { mode: 'symmetric' }],
]);
