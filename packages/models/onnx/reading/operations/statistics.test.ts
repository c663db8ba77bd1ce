import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Attributes,
  assertNear,
  intTensor,
  symbolicInput,
  testCases,
  testRefusals,
  translated,
} from '../testing/an-operation.ts';
import { modelBuilder } from '../values/model-builder.ts';

const x = [[3, -4], [-12, 5]]; // biome-ignore format: a matrix
const image = [[[[1, 2], [3, 6]], [[-1, -5], [-2, -4]]]]; // biome-ignore format: a tensor

// biome-ignore format: a table
testCases('reductions apply to the given axes, or to all axes by default', [
  ['ReduceMean', [x], [[-2]]],
  ['ReduceMean', [x], x, { noop_with_empty_axes: 1 }],
  ['ReduceMean', [x, intTensor([0])], [[-4.5, 0.5]], { noop_with_empty_axes: 1 }],
  ['ReduceMax', [x, intTensor([-1])], [[3], [5]]],
  ['ReduceMin', [x, intTensor([0])], [-12, -4], { keepdims: 0 }],
  ['ReduceSum@11', [x], [-1, -7], { axes: [1], keepdims: 0 }],
  ['ReduceSumSquare', [x, intTensor([1])], [[25], [169]]],
  ['ReduceL1', [x, intTensor([1])], [[7], [17]]],
  ['ReduceL2', [x, intTensor([1])], [[5], [13]]],
  ['GlobalAveragePool', [image], [[[[3]], [[-3]]]]],
  ['ReduceMean', [image, intTensor([1, 2])], [[[[0.25, -0.25]]]]],
  ['ReduceMax', [image, intTensor([1, 3])], [[[[2], [6]]]]],
  ['GlobalMaxPool', [image], [[[[6]], [[-1]]]]],
]);

const logarithms = [[[1, 3], [4, 12]].map((row) => row.map(Math.log))]; // biome-ignore format: a tensor

// biome-ignore format: a table
testCases('Softmax normalizes one axis, or before opset 13 that axis and all later axes', [
  ['Softmax@13', [logarithms], [[[0.25, 0.75], [0.25, 0.75]]]],
  ['Softmax', [logarithms], [[[0.2, 0.2], [0.8, 0.8]]], { axis: 1 }],
  ['Softmax@12', [logarithms], [[[0.05, 0.15], [0.2, 0.6]]]],
  ['Softmax@12', [[...logarithms, ...logarithms]], Array(2).fill([[0.05, 0.15], [0.2, 0.6]])],
  ['Softmax', [[1000, 1000]], [0.5, 0.5]],
  ['LogSoftmax', [[0, Math.log(3)]], [Math.log(0.25), Math.log(0.75)]],
]);

/** Two channels with the variances 9 and 0, so that an epsilon of 16 gives the deviations 5 and 4. */
const channels = [[[1, 7], [2, 2]]]; // biome-ignore format: a tensor

// biome-ignore format: a table
testCases('normalizations subtract the mean, divide by the standard deviation, scale and shift', [
  ['BatchNormalization', [channels, [10, 2], [1, -1], [2, 4], [9, 0]], [[[-1, 11], [-2, -2]]], { epsilon: 16 }],
  ['BatchNormalization', [[[1]], [1], [0], [0], [0]], [[1 / Math.sqrt(1e-5)]]],
  ['InstanceNormalization', [channels, [10, 1], [0, -1]], [[[-6, 6], [-1, -1]]], { epsilon: 16 }],
  ['InstanceNormalization', [channels, [1, 1], [0, 0]], [[[-0.6, 0.6], [0, 0]]], { epsilon: 16 }],
  ['LayerNormalization', [channels, [10, 5], [1, 2]], [[[-5, 5], [1, 2]]], { epsilon: 16 }],
  ['LayerNormalization', [channels, [10, 5]], [[[-6, 3], [0, 0]]], { epsilon: 16 }],
  ['LayerNormalization', [channels, [10], [1]], [[[-5, 7], [1, 1]]], { epsilon: 16 }],
  ['LayerNormalization', [channels, [3, 6], [0, 1]], [[[-2, 9], [-1, -1]]], { axis: 1, epsilon: 3.5 }],
  ['LpNormalization', [x], [[3 / 5, -4 / 5], [-12 / 13, 5 / 13]]],
  ['LpNormalization', [[[3], [4]]], [[0.6], [0.8]], { axis: 0 }],
]);

// biome-ignore format: a table
testCases('training-mode batch normalization of a constant uses batch statistics, not running statistics', [
  ['BatchNormalization', [channels, [10, 1], [0, 1], [5, 5], [5, 5]], [[[-6, 6], [1, 1]]], { epsilon: 16, training_mode: 1 }],
  ['BatchNormalization', [[[1], [7]], [1], [0], [5], [5]], [[-0.6], [0.6]], { epsilon: 16, training_mode: 1 }],
], []);

test('ONNX import reads the momentum attribute of BatchNormalization, with a default of 0.9', () => {
  const momentum = (attributes: Attributes): unknown => {
    const net = modelBuilder();
    translated('BatchNormalization', [symbolicInput([1, 1], net), [1], [0], [0], [1]], { attributes, net });
    return net.latest().config.momentum;
  };
  assert.deepEqual([momentum({}), momentum({ momentum: 0.5 })], [0.9, 0.5]);
});

testRefusals('training-mode batch normalization and norms other than L2 are rejected', 'NotSupported', [
  ['BatchNormalization', [symbolicInput([1, 1])], /exported after model\.eval\(\)/, { training_mode: 1 }],
  ['LpNormalization', [x], /found p = 1; expected 2/, { p: 1 }],
]);

test('ONNX import rejects a training-mode BatchNormalization node of opset 9', () => {
  assert.throws(() => translated('BatchNormalization@9', [symbolicInput([1, 1])], { outputs: 5 }), /training mode/);
});

test('ONNX import supports the Softmax and LayerNormalization operators', () => {
  const net = modelBuilder();
  translated('Softmax', [symbolicInput([2], net)], { net });
  assert.deepEqual(
    [...net.layers.values()].map(({ kind }) => kind),
    ['InputLayer', 'Softmax'],
  );
  assertNear(
    translated(
      'LayerNormalization',
      [
        [1, 7],
        [10, 5],
      ],
      { attributes: { epsilon: 16 } },
    )[0],
    [-6, 3],
  );
});
