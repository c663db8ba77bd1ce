// Measures, quantizes and sums a trainer's shard gradients on the device. The integers are those that
// collective/core/gradient-sum.ts computes on the host.

import { roundingKey } from '../../collective/core/gradient-sum.ts';
import type { SumBits } from '../../collective/core/scale.ts';
import { type DeviceTensor, disposeAll } from '../../engine/device/device.ts';
import { deviceKernel } from '../../engine/device/device-kernel.ts';
import type { GraphOps } from '../../engine/device/graph-ops.ts';
import { entriesOf, type PaddedLayout, rowElements } from '../../engine/device/padded-layout.ts';
import type { Node } from '../../engine/tensorflow/graph.ts';
import { constantOf } from '../../engine/tensorflow/tensor-memory.ts';
import { type Chunks, chunkAt, type DeviceMatrix } from './device-matrix.ts';

export interface MeasuredGradient {
  readonly shard: number;
  /** Views of the gradient. */
  readonly chunks: Chunks;
  /** Each tensor's largest magnitude; infinity if it contains NaN. */
  readonly maxima: DeviceTensor;
}

export interface DeviceSum {
  measure(gradient: DeviceTensor): Omit<MeasuredGradient, 'shard'>;
  /** Each tensor's largest magnitude over the shards, as a float32 bit pattern. */
  maximaOf(gradients: readonly MeasuredGradient[]): Uint32Array;
  /** Rounds each gradient x 2^exponent to integers and adds them. */
  quantize(
    gradients: readonly MeasuredGradient[],
    scale: { readonly step: number; readonly exponents: Int32Array },
  ): Chunks;
  upload(sums: Int32Array): Chunks;
  download(sums: Chunks, target: Int32Array): void;
  dispose(): void;
}

/**
 * Adding this to a float64 rounds it half to even, and leaves the integer in the low 32 bits of the result. TensorFlow's
 * Rint takes eight kernels on a GPU.
 */
const roundingOffset = 1.5 * 2 ** 52;

export function deviceSum(matrix: DeviceMatrix, bits: SumBits): DeviceSum {
  const { device, layout } = matrix;
  const measuring = deviceKernel(device, 'maxima', (ops, gradient) => [
    tensorMaxima(ops, layout, gradient),
    ...layout.chunks.map(({ firstRow, rows }) => ops.slice(gradient, firstRow, rows)),
  ]);
  const quantizing = deviceKernel(device, 'quantize', (ops, ...inputs) => {
    const [factors, keys, entries, starts, ...gradients] = inputs as [Node, Node, Node, Node, ...Node[]];
    const factor = ops.gather(factors, entries);
    const noise = bits === 16 ? roundingNoise(ops, starts, keys) : [];
    const rounded = gradients.map((gradient, index) => {
      const scaled = ops.mul(gradient, factor);
      const wide = ops.cast(noise[index] ? ops.add(scaled, noise[index]) : scaled, 'float64');
      return ops.bitcast(ops.add(wide, roundingOffset), 'int64');
    });
    return [ops.bitcast(ops.cast(ops.op('AddN', [rounded]), 'int32'), 'float32')];
  });
  const starts = rowStarts(matrix);
  return {
    measure(gradient) {
      const [maxima, ...chunks] = measuring.run(gradient);
      return { maxima, chunks };
    },
    maximaOf(gradients) {
      const largest = new Float32Array(layout.entries.length);
      for (const { maxima } of gradients) {
        largest.set(
          device.read(maxima, (values) => largest.map((before, tensor) => Math.max(before, Number(values[tensor])))),
        );
      }
      return new Uint32Array(largest.buffer);
    },
    quantize(gradients, { step, exponents }) {
      const factors = device.upload(
        constantOf(
          Array.from(exponents, (exponent) => 2 ** exponent),
          'float32',
          [exponents.length, 1],
        ),
      );
      const keys = device.upload(
        constantOf(
          gradients.map(({ shard }) => roundingKey(step, shard) >>> 0),
          'float64',
        ),
      );
      const matrices = [matrix.entries, starts, ...gradients.map(({ chunks }) => chunks)];
      const sums = layout.chunks.map((_, index) => quantizing.run(factors, keys, ...chunkAt(index, matrices))[0]);
      disposeAll([factors, keys]);
      return sums;
    },
    upload: (sums) => matrix.upload(entriesOf(layout, sums)),
    download: (sums, target) => matrix.download(sums, entriesOf(layout, target)),
    dispose: () => disposeAll([measuring, quantizing, ...starts]),
  };
}

function tensorMaxima(ops: GraphOps, { entries, entryOfRow }: PaddedLayout, gradient: Node): Node {
  const magnitudes = ops.op('Abs', [gradient]);
  // A maximum may drop NaN, depending on the kernel. A sum never does.
  const hasNan = ops.op('IsNan', [ops.sum(magnitudes, [1])]);
  const rows = ops.select(hasNan, ops.scalar(Number.POSITIVE_INFINITY, 'float32'), ops.max(magnitudes, [1]));
  return ops.op('UnsortedSegmentMax', [rows, ops.vector(entryOfRow, 'int64'), ops.scalar(entries.length)]);
}

/** For each chunk, the index of each row's first element in the unpadded vector, [rows, 1]. */
function rowStarts({ device, layout: { chunks, entries, entryOfRow, firstRows } }: DeviceMatrix): DeviceTensor[] {
  const starts = Uint32Array.from(
    entryOfRow,
    (entry, row) => (entries[entry]?.offset as number) + (row - (firstRows[entry] as number)) * rowElements,
  );
  return chunks.map(({ firstRow, rows }) =>
    device.upload({ shape: [rows, 1], values: starts.subarray(firstRow, firstRow + rows) }),
  );
}

/** The noise of stochastic rounding in [-0.5, 0.5) for each key, with the hash of `dither` in vector-kernels.wat. */
function roundingNoise(ops: GraphOps, starts: Node, keys: Node): Node[] {
  const { add, and, mul, shiftRight, xor } = ops;
  const element = add(starts, ops.vector([...Array(rowElements).keys()], 'uint32'));
  const counter = add(mul(shiftRight(element, 3), 4), and(element, 3));
  const half = mul(and(element, 4), 4);
  const mix = (x: Node, shift: number): Node => xor(x, shiftRight(x, shift));
  return ops.split(keys, 0).map((key) => {
    const hash = mix(mul(mix(mul(mix(add(counter, ops.cast(key, 'uint32')), 16), 0x7feb352d), 15), 0x846ca68b), 16);
    return ops.sub(mul(ops.cast(and(shiftRight(hash, half), 0xffff), 'float32'), 2 ** -16), 0.5);
  });
}
