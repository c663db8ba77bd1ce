import assert from 'node:assert/strict';
import { test } from 'node:test';
import { someNumbers } from '../testing/an-onnx-file.ts';
import { type Nested, symbolicInput, testCases, testRefusals, translated } from '../testing/an-operation.ts';
import { modelBuilder } from '../values/model-builder.ts';
import { transposed } from '../values/shape-ops.ts';

/** One sample, or one filter, with these channels. */
const of = (...channels: readonly Nested[]): Nested => [channels];
const line = of([1, 2, 3, 4, 5]);
const square = of([[1, 2, 3], [4, 5, 6], [7, 8, 9]]); // biome-ignore format: a matrix
/** A kernel whose output has the window's values as its decimal digits. */
const digits = of([10, 1]);

// biome-ignore format: a table
testCases('a convolution follows its padding, stride and dilation attributes', [
  ['Conv', [line, digits, [0.5]], of([12.5, 23.5, 34.5, 45.5])],
  ['Conv', [line, digits], of([0, 12, 34, 50]), { pads: [2, 1], strides: [2] }],
  ['Conv', [line, digits], of([12, 23, 34, 45, 50]), { auto_pad: 'SAME_UPPER' }],
  ['Conv', [line, digits], of([1, 12, 23, 34, 45]), { auto_pad: 'SAME_LOWER' }],
  ['Conv', [line, digits], of([13, 35]), { dilations: [2], strides: [2] }],
  ['Conv', [line, digits], of([2, 13, 24, 35, 40]), { dilations: [2], auto_pad: 'SAME_UPPER' }],
  ['Conv', [square, of([[1000, 100], [10, 1]])], of([[12, 23, 30], [4578, 5689, 6090]]), { pads: [1, 0, 0, 1], strides: [2, 1] }],
]);

// biome-ignore format: a table
testCases('a grouped convolution applies each filter group to its own input channels', [
  ['Conv', [of([1], [2], [3], [4]), [[[10], [1]], [[100], [1]]]], of([12], [304]), { group: 2 }],
  ['Conv', [of([1], [2]), [[[1]], [[10]], [[100]], [[1000]]]], of([1], [10], [200], [2000]), { group: 2 }],
  ['Conv', [of([1, 2, 3, 4], [5, 6, 7, 8]), [[[10, 1]], [[1, 10]]]], of([12, 34], [65, 87]), { group: 2, strides: [2] }],
]);

test('an ONNX Conv with one input channel is imported as a regular Conv2D, not a depthwise one', () => {
  const net = modelBuilder();
  translated('Conv', [symbolicInput([1, 1, 5], net), digits], { net });
  const { kind, config } = net.latest();
  assert.deepEqual([kind, config.groups], ['Conv2D', undefined]);
});

const negative = of([-1, -2, -3, -4, -5]);

// biome-ignore format: a table
testCases('max pooling ignores padded values', [
  ['MaxPool', [square], of([[4, 5, 6], [7, 8, 9]]), { kernel_shape: [2, 1] }],
  ['MaxPool', [negative], of([-1, -1, -2, -3, -4, -5]), { kernel_shape: [2], pads: [1, 1] }],
  ['MaxPool', [negative], of([-1, -3]), { kernel_shape: [2], strides: [2] }],
  ['MaxPool', [negative], of([-1, -3, -5]), { kernel_shape: [2], strides: [2], ceil_mode: 1 }],
  ['MaxPool', [line], of([1, 3, 5]), { kernel_shape: [2], strides: [2], pads: [1, 1], ceil_mode: 1 }],
  ['MaxPool', [line], of([3, 5, 5]), { kernel_shape: [3], strides: [2], pads: [0, 1], ceil_mode: 1 }],
]);

// biome-ignore format: a table
testCases('average pooling counts padding only with count_include_pad, and never the ceil_mode overhang', [
  ['AveragePool', [square], of([[5]]), { kernel_shape: [3, 3] }],
  ['AveragePool', [of([3, 6, 9])], of([4.5, 6, 7.5]), { kernel_shape: [3], pads: [1, 1] }],
  ['AveragePool', [square], of([[2], [5], [8]]), { kernel_shape: [1, 3] }],
  ['AveragePool', [square], of([[1, 1.5, 2.5], [2.5, 3, 4], [5.5, 6, 7]]), { kernel_shape: [2, 2], pads: [1, 1, 0, 0] }],
  ['AveragePool', [line], of([1.5, 2, 3, 4, 4.5]), { kernel_shape: [3], pads: [1, 1] }],
  ['AveragePool', [line], of([1, 2, 3, 4, 3]), { kernel_shape: [3], pads: [1, 1], count_include_pad: 1 }],
  ['AveragePool', [line], of([1.5, 3.5, 5]), { kernel_shape: [2], strides: [2], ceil_mode: 1, count_include_pad: 1 }],
  ['AveragePool', [line], of([2, 4, 2.5]), { kernel_shape: [3], strides: [2], pads: [0, 1], ceil_mode: 1, count_include_pad: 1 }],
]);

// biome-ignore format: a table
testRefusals('only 1D and 2D inputs are supported, and pooling cannot be dilated', 'NotSupported', [
  ['Conv', [[[1, 2]], digits], /input .*\[1,2\]/],
  ['Conv', [[square], digits], /input .*\[1,1,1,3,3\]/],
  ['Conv', [[[[1, 2]], [[3, 4]]], digits], /input .*\[2,1,2\]/],
  ['MaxPool', [line], /dilated pooling/, { kernel_shape: [2], dilations: [2] }],
]);

testRefusals('a kernel with the wrong number of input channels is rejected', 'ModelInvalid', [
  ['Conv', [line, digits], /found a kernel of \[1,1,2\] in 2 groups/, { group: 2 }],
]);

test('ONNX convolution and pooling nodes map to native layers if TensorFlow supports their strides and padding', () => {
  const same = { kernel_shape: [3, 3], pads: [1, 1, 1, 1] };
  const kernel = someNumbers([2, 1, 2, 2]);
  for (const [operation, weights, attributes, expected] of [
    ['Conv', [someNumbers([2, 2, 2, 2])], { strides: [2, 1] }, 'Conv2D'],
    ['Conv', [kernel], { group: 2, strides: [2, 2] }, 'DepthwiseConv2D'],
    ['MaxPool', [], same, 'MaxPooling2D'],
    ['AveragePool', [], same, 'AveragePooling2D'],
    ['AveragePool', [], { kernel_shape: [4, 4] }, 'GlobalAveragePooling2D'],
    ['AveragePool', [], { ...same, count_include_pad: 1 }, 'ZeroPadding2D AveragePooling2D'],
  ] as const) {
    const net = modelBuilder();
    const image = transposed(symbolicInput([1, 4, 4, 2], net), [0, 3, 1, 2]);
    translated(operation, [image, ...weights], { attributes, net });
    const kinds = [...net.layers.values()].map(({ kind }) => kind);
    assert.equal(kinds.join(' '), `InputLayer Reshape ${expected}`);
  }
});
