// Pools a clip's float16 features. In JavaScript, converting and averaging them would take 2% of a GPU job's time.

import { instantiateKernels, pageBytes } from '@thaw/common/system/instantiate.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { type ClipPooling, cellAt, cellsOf, poolClip } from '@thaw/graph/head-search/clip-pooling.ts';
import { roundUp } from '@thaw/tasks/probes/matmul-kernel.ts';
import { halfKernelBase64 } from './gen/half-kernel.ts';

interface Kernels {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void };
  addHalves(to: number, from: number, count: number): void;
}

/** Returns a function that computes poolClip() from a row of `shape`, [time, height, width, channels], up to rounding. */
export function halfPooling(shape: readonly number[], pooling: ClipPooling): (row: Uint8Array) => Float32Array {
  const channels = shape[3] as number;
  const cells = cellsOf(shape, pooling);
  const cellShape = [cells.steps, cells.rows, cells.columns, channels];
  const [positions, cellCount] = [elementsOf(shape) / channels, elementsOf(cellShape) / channels];
  const cellOf = Array.from({ length: positions }, (_, position) => cellAt(position, shape, cells));
  // The last vector of a position reads on into the next one, and adds those values to the cell's padding.
  const stride = roundUp(channels, 4);
  const rowStart = 4 * cellCount * stride;
  const { memory, addHalves } = instantiateKernels<Kernels>(halfKernelBase64);
  memory.grow(Math.ceil((rowStart + 2 * positions * stride) / pageBytes));
  const [sums, halves] = [
    new Float32Array(memory.buffer, 0, cellCount * stride),
    new Uint8Array(memory.buffer, rowStart),
  ];
  const packed = sums.subarray(0, cellCount * channels);
  return (row) => {
    sums.fill(0);
    halves.set(row);
    for (const [position, cell] of cellOf.entries())
      addHalves(4 * cell * stride, rowStart + 2 * position * channels, stride);
    for (let cell = 1; cell < cellCount && stride > channels; cell++)
      sums.copyWithin(cell * channels, cell * stride, cell * stride + channels);
    const vector = poolClip(packed, cellShape, pooling);
    const share = cellCount / positions;
    for (let i = 0; i < vector.length; i++) vector[i] = (vector[i] as number) * share;
    return vector;
  };
}
