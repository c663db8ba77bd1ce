import assert from 'node:assert/strict';
import { test } from 'node:test';
import { axisIn, byAxis, constantFirst, kernelByChannel, orderOfLast } from './channels-first.ts';

const counting = (...shape: number[]) => ({
  shape,
  data: Float32Array.from({ length: shape.reduce((a, b) => a * b) }, (_, i) => i),
});

test('channels go before height and width, behind the frames of a clip, and back', () => {
  const first = byAxis([...'nthwc'], 'first');
  assert.equal(first.join(''), 'ntchw');
  assert.equal(
    orderOfLast(5)
      .map((axis) => first[axis])
      .join(''),
    'nthwc',
  );
  assert.deepEqual(
    [0, 1, 2, 3].map((axis) => axisIn(axis, 4, 'first')),
    [0, 2, 3, 1],
  );
});

test('a constant is turned picture by picture, and a vector is one of channels', () => {
  assert.deepEqual(constantFirst(counting(2, 1, 1, 2, 3)), {
    shape: [2, 1, 3, 1, 2],
    data: Float32Array.of(0, 3, 1, 4, 2, 5, 6, 9, 7, 10, 8, 11),
  });
  assert.deepEqual(constantFirst(counting(3)), counting(3, 1, 1));
});

test('a kernel for each channel has one window for each of its outputs', () => {
  assert.deepEqual(kernelByChannel(counting(1, 2, 2, 2)), {
    shape: [4, 1, 1, 2],
    data: Float32Array.of(0, 4, 1, 5, 2, 6, 3, 7),
  });
});
