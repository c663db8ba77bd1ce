import assert from 'node:assert/strict';
import { test } from 'node:test';
import { axisIn, byAxis, channelsFirstConstant, channelsLastOrder, depthwiseKernel } from './channels-first.ts';

const counting = (...shape: number[]) => ({
  shape,
  data: Float32Array.from({ length: shape.reduce((a, b) => a * b) }, (_, i) => i),
});

test('ONNX export maps video axes between channels-last (NTHWC) and channels-first (NTCHW)', () => {
  const first = byAxis([...'nthwc'], 'first');
  assert.equal(first.join(''), 'ntchw');
  assert.equal(
    channelsLastOrder(5)
      .map((axis) => first[axis])
      .join(''),
    'nthwc',
  );
  assert.deepEqual(
    [0, 1, 2, 3].map((axis) => axisIn(axis, 4, 'first')),
    [0, 2, 3, 1],
  );
});

test('constants are converted to the channels-first layout for ONNX export', () => {
  assert.deepEqual(channelsFirstConstant(counting(2, 1, 1, 2, 3)), {
    shape: [2, 1, 3, 1, 2],
    data: Float32Array.of(0, 3, 1, 4, 2, 5, 6, 9, 7, 10, 8, 11),
  });
  assert.deepEqual(channelsFirstConstant(counting(3)), counting(3, 1, 1));
});

test('a depthwise kernel is converted to the ONNX layout [output channels, 1, height, width]', () => {
  assert.deepEqual(depthwiseKernel(counting(1, 2, 2, 2)), {
    shape: [4, 1, 1, 2],
    data: Float32Array.of(0, 4, 1, 5, 2, 6, 3, 7),
  });
});
