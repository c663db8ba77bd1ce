// Emulates dilation by inserting zeros into a kernel, because TensorFlow's depthwise convolution does not support
// dilation on CPUs.

import type { Value } from '../program/program.ts';
import { constantIn, constantValue } from '../program/values.ts';

/** Dilates a kernel [height, width, channels, multiplier]. A dilation of 1 returns it unchanged. */
export function dilateKernel(kernel: Value, [dilationY, dilationX]: readonly [number, number]): Value {
  if (dilationY === 1 && dilationX === 1) return kernel;
  const [height = 0, width = 0, ...outputs] = kernel.shape;
  const valuesPerTap = outputs.reduce((product, size) => product * size, 1);
  const [rows, columns] = [(height - 1) * dilationY + 1, (width - 1) * dilationX + 1];
  return constantValue({ name: kernel.name, shape: [rows, columns, ...outputs] }, () => {
    const values = constantIn(kernel) ?? new Float32Array();
    const dilated = new Float32Array(rows * columns * valuesPerTap);
    for (let position = 0; position < height * width; position++) {
      const [row, column] = [Math.floor(position / width) * dilationY, (position % width) * dilationX];
      const tap = values.subarray(position * valuesPerTap, (position + 1) * valuesPerTap);
      dilated.set(tap, (row * columns + column) * valuesPerTap);
    }
    return dilated;
  });
}
