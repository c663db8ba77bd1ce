import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNear, symbolicInput, testCases, testRefusals, translated } from '../testing/an-operation.ts';
import { modelBuilder } from '../values/model-builder.ts';
import { reshaped } from '../values/shape-ops.ts';

// biome-ignore format: matrices
const [a, aTurned, b, bTurned, ab] = [
  [[1, 2, 3], [4, 5, 6]],
  [[1, 4], [2, 5], [3, 6]],
  [[1, 0], [10, 1], [100, -1]],
  [[1, 10, 100], [0, 1, -1]],
  [[321, -1], [654, -1]],
] as const;

// biome-ignore format: a table
testCases('MatMul multiplies matrices, vectors and batches, whichever operand is symbolic', [
  ['MatMul', [a, b], ab],
  ['MatMul', [a, [1, 10, 100]], [321, 654]],
  ['MatMul', [[1, 2, 3], b], [321, -1]],
  ['MatMul', [[1, 2, 3], [1, 10, 100]], 321],
  ['MatMul', [[[[1, 2]], [[3, 4]]], [[[1, 0], [10, 1]], [[100, 1], [0, 1]]]], [[[21, 2]], [[300, 7]]]],
  ['MatMul', [[[[1, 2]]], [[[1], [10]], [[100], [0]]]], [[[21]], [[100]]]],
], [0, 1]);

// biome-ignore format: a table
testCases('Gemm is alpha A B + beta C, with either matrix transposed', [
  ['Gemm', [a, b], ab],
  ['Gemm', [a, bTurned, [1, 2]], [[322, 1], [655, 1]], { transB: 1 }],
  ['Gemm', [aTurned, b, [[1], [2]]], [[322, 0], [656, 1]], { transA: 1 }],
  ['Gemm', [a, b], [[642, -2], [1308, -2]], { alpha: 2 }],
  ['Gemm', [a, b, [1, 2]], [[324, 5], [657, 5]], { beta: 3 }],
], [0, 1]);

// biome-ignore format: a table
testCases('Einsum sums over the subscripts that are not in the output', [
  ['Einsum', [a, b], ab, { equation: 'ij, jk -> ik' }],
  ['Einsum', [aTurned, bTurned], [[321, 654], [-1, -1]], { equation: 'ji,kj->ki' }],
  ['Einsum', [a, bTurned], [321, -1], { equation: 'bi,bi->b' }],
  ['Einsum', [a, b], [320, 653], { equation: 'ij,jk->i' }],
  ['Einsum', [[1, 2], [1, 10, 100]], [[1, 10, 100], [2, 20, 200]], { equation: 'i,J->iJ' }],
  ['Einsum', [a, a], 91, { equation: 'ij,ij->' }],
], [0, 1]);

testRefusals(
  'Einsum rejects diagonals, ellipses, implicit outputs and a wrong operand count',
  'NotSupported',
  ['ii,ij->j', '...j,jk->...k', 'ij,jk', 'ij->ji'].map((equation) => ['Einsum', [a, b], /the equation/, { equation }]),
);

test('a MatMul shape mismatch is reported with both shapes', () => {
  const refusal = { code: 'ModelInvalid', message: /found the shapes \[2,3\] and \[2,2\]/ };
  assert.throws(() => translated('MatMul', [a, ab]), refusal);
  assert.throws(() => translated('MatMul', [symbolicInput([2, 3]), ab]), refusal);
});

test('ONNX import supports a Gemm whose weight or bias is computed at run time', () => {
  const net = modelBuilder();
  const row = symbolicInput([1, 2], net);
  translated('Gemm', [row, ab, reshaped(net, row, [2])], { net });
  assert.equal(net.latest().kind, 'Add');
  translated('Gemm', [row, row], { net, attributes: { transB: 1 } });
  assert.equal(net.latest().kind, 'MatrixProduct');
});

test('an ONNX matmul with one constant operand is imported as a Dense layer', () => {
  const net = modelBuilder();
  const sample = symbolicInput([2, 2], net);
  for (const [operation, inputs, attributes] of [
    ['MatMul', [ab, sample], {}],
    ['Gemm', [sample, ab], { alpha: 2 }],
  ] as const)
    translated(operation, inputs, { attributes, net });
  assert.equal([...net.layers.values()].filter(({ kind }) => kind === 'Dense').length, 2);
  for (const operation of ['MatMul', 'Gemm']) assertNear(translated(operation, [a, b])[0], ab);
});

test('an ONNX Gemm with transB is imported as a matmul with a transpose flag', () => {
  const isTransposed = (transB: number): unknown => {
    const net = modelBuilder();
    const sample = symbolicInput([2, 2], net);
    translated('Gemm', [sample, sample], { net, attributes: { transB } });
    return net.latest().config.transposed;
  };
  assert.deepEqual([isTransposed(1), isTransposed(0)], [true, false]);
});
