// Emulates dilation by inserting zeros into a kernel, because TensorFlow's depthwise convolution does not support
// dilation on CPUs.

import type { Value } from '../program/program.ts';
import { constantIn, constantValue } from '../program/values.ts';

/** Dilates a kernel [height, width, channels, multiplier]. A dilation of 1 returns it unchanged. */
export function dilateKernel(kernel: Value, [down, across]: readonly [number, number]): Value {
  if (down === 1 && across === 1) return kernel;
  const [height = 0, width = 0, ...outputs] = kernel.shape;
  const numbers = outputs.reduce((product, size) => product * size, 1);
  const [rows, columns] = [(height - 1) * down + 1, (width - 1) * across + 1];
  return constantValue({ name: kernel.name, shape: [rows, columns, ...outputs] }, () => {
    const values = constantIn(kernel) ?? new Float32Array();
    const spread = new Float32Array(rows * columns * numbers);
    for (let position = 0; position < height * width; position++) {
      const [row, column] = [Math.floor(position / width) * down, (position % width) * across];
      const own = values.subarray(position * numbers, (position + 1) * numbers);
      spread.set(own, (row * columns + column) * numbers);
    }
    return spread;
  });
}
