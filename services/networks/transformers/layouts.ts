// Converts kernels into the layout of PyTorch, and divides and joins the matrices that it keeps as one.

import type { Tensor } from '@thaw/common/model/graph.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';

/** Turns [height, width, in, out] into [out, in, height, width]. */
export function channelsFirst({ shape, data }: Tensor): Tensor {
  const [height = 0, width = 0, inputs = 0, outputs = 0] = shape;
  const flat = { shape: [height * width * inputs, outputs], data };
  const byOutput = transposed(flat).data;
  const size = height * width * inputs;
  const turned = new Float32Array(data.length);
  for (let output = 0; output < outputs; output++) {
    const kernel = { shape: [height * width, inputs], data: byOutput.subarray(output * size, (output + 1) * size) };
    turned.set(transposed(kernel).data, output * size);
  }
  return { shape: [outputs, inputs, height, width], data: turned };
}

/**
 * Zeros for what another weight contains already. They are -0, because the sum of 0 and -0 would be another number than
 * -0.
 */
export function nothing(shape: readonly number[]): Tensor {
  return { shape, data: new Float32Array(shape.reduce((product, size) => product * size, 1)).fill(-0) };
}

/** Divides a matrix' columns, or a vector's numbers, into `count` equal parts. */
export function splitColumns({ shape, data }: Tensor, count: number): Tensor[] {
  const all = shape.at(-1) as number;
  const width = all / count;
  const rows = data.length / all;
  return Array.from({ length: count }, (_, part) => {
    const taken = new Float32Array(rows * width);
    for (let row = 0; row < rows; row++) {
      const from = row * all + part * width;
      taken.set(data.subarray(from, from + width), row * width);
    }
    return { shape: [...shape.slice(0, -1), width], data: taken };
  });
}

/** Joins the parts of splitColumns() again. */
export function joinColumns(parts: readonly Tensor[]): Tensor {
  const [first] = parts as readonly [Tensor];
  const width = first.shape.at(-1) as number;
  const all = width * parts.length;
  const data = new Float32Array(first.data.length * parts.length);
  for (const [part, { data: own }] of parts.entries()) {
    for (let row = 0; row * width < own.length; row++) {
      data.set(own.subarray(row * width, (row + 1) * width), row * all + part * width);
    }
  }
  return { shape: [...first.shape.slice(0, -1), all], data };
}
