// Measures, quantizes and sums a trainer's shard gradients on the device. The integers are those that
// collective/core/gradient-sum.ts computes on the host, because every operation but the rounding is exact.

import { type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import { deviceKernel, fusedKernel } from '@thaw/engine/device/device-kernel.ts';
import type { GraphOps } from '@thaw/engine/device/graph-ops.ts';
import { rowElements } from '@thaw/engine/device/padded-layout.ts';
import type { Node } from '@thaw/engine/tensorflow/graph.ts';
import { type Constant, constantOf } from '@thaw/engine/tensorflow/tensor-memory.ts';
import { roundingKey } from '../collective/core/gradient-sum.ts';
import type { SumBits } from '../collective/core/scale.ts';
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
  dispose(): void;
}

export function deviceSum(matrix: DeviceMatrix, bits: SumBits): DeviceSum {
  const { device, layout } = matrix;
  const measuringRows = fusedKernel(device, 'row_maxima', (ops, chunk) => {
    // A maximum may drop NaN, depending on the kernel.
    const infinity = ops.scalar(Number.POSITIVE_INFINITY, 'float32');
    return [ops.max(ops.select(ops.op('IsNan', [chunk]), infinity, ops.op('Abs', [chunk])), [1])];
  });
  // A deterministic segment reduction is a sequential loop in XLA.
  const measuring = deviceKernel(device, 'maxima', (ops, ...rows) => {
    const segments = [ops.vector(layout.entryOfRow, 'int64'), ops.scalar(layout.entries.length)];
    return [ops.op('UnsortedSegmentMax', [ops.concat(rows), ...segments])];
  });
  const quantizing = fusedKernel(device, 'quantize', (ops, ...inputs) => {
    const [factors, entries, starts, ...rest] = inputs as [Node, Node, Node, ...Node[]];
    const noise = bits === 16 ? roundingNoise(ops, starts, rest.pop() as Node) : [];
    const factor = ops.gather(factors, entries);
    const rounded = rest.map((gradient, index) => {
      const scaled = ops.mul(gradient, factor);
      return ops.cast(ops.op('Rint', [noise[index] ? ops.add(scaled, noise[index]) : scaled]), 'int32');
    });
    return [ops.bitcast(rounded.reduce(ops.add), 'float32')];
  });
  return {
    measure(gradient) {
      const chunks = matrix.chunksOf(gradient);
      const rows = chunks.map((chunk) => measuringRows.run(chunk)[0]);
      const [maxima] = measuring.run(...rows);
      disposeAll(rows);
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
      const powers = Array.from(exponents, (exponent) => 2 ** exponent);
      const factors = device.upload(constantOf(powers, 'float32', [exponents.length, 1]));
      const keys = bits === 16 ? [device.upload(keysOf(gradients.map(({ shard }) => roundingKey(step, shard))))] : [];
      const matrices = [matrix.entries, matrix.starts, ...gradients.map(({ chunks }) => chunks)];
      const sums = layout.chunks.map((_, index) => quantizing.run(factors, ...chunkAt(index, matrices), ...keys)[0]);
      disposeAll([factors, ...keys]);
      return sums;
    },
    dispose: () => disposeAll([measuringRows, measuring, quantizing]),
  };
}

/** Rounding keys in the form that roundingNoise() takes. */
export function keysOf(keys: readonly number[]): Constant {
  return constantOf(
    keys.map((key) => key >>> 0),
    'uint32',
  );
}

/** The noise of stochastic rounding in [-0.5, 0.5) for each key, with the hash of `dither` in vector-kernels.wat. */
export function roundingNoise(ops: GraphOps, starts: Node, keys: Node): Node[] {
  const { add, and, mul, shiftRight, xor } = ops;
  const element = add(starts, ops.vector([...Array(rowElements).keys()], 'uint32'));
  const counter = add(mul(shiftRight(element, 3), 4), and(element, 3));
  const half = mul(and(element, 4), 4);
  const mix = (x: Node, shift: number): Node => xor(x, shiftRight(x, shift));
  return ops.split(keys, 0).map((key) => {
    const hash = mix(mul(mix(mul(mix(add(counter, key), 16), 0x7feb352d), 15), 0x846ca68b), 16);
    return ops.sub(mul(ops.cast(and(shiftRight(hash, half), 0xffff), 'float32'), 2 ** -16), 0.5);
  });
}
