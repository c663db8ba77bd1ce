// Checksums of matrices, computed on the device, with which members compare their states. Each value is mixed with its
// position by a bijection, and the results are summed modulo 2^64. A single differing value always changes the sum.

import { disposeAll } from '../../engine/device/device.ts';
import { fusedKernel } from '../../engine/device/device-kernel.ts';
import type { GraphOps } from '../../engine/device/graph-ops.ts';
import { rowElements, rowStarts } from '../../engine/device/padded-layout.ts';
import type { Node } from '../../engine/tensorflow/graph.ts';
import { type Chunks, chunkAt, type DeviceMatrix } from './device-matrix.ts';

export interface DeviceChecksums {
  /** Waits for the device. */
  of(matrices: readonly Chunks[]): string;
  dispose(): void;
}

/** Odd multipliers from the finalizer of SplitMix64. */
const multipliers = [0xbf58476d1ce4e5b9n, 0x94d049bb133111ebn];

export function deviceChecksums({ device, layout, starts }: DeviceMatrix): DeviceChecksums {
  const rowEnds = rowStarts(layout).copyWithin(0, 1).fill(layout.length, -1);
  const ends = layout.chunks.map(({ firstRow, rows }) =>
    device.upload({ shape: [rows, 1], values: rowEnds.subarray(firstRow, firstRow + rows) }),
  );
  const summing = fusedKernel(device, 'checksum', (ops, ...inputs) => [checksumGraph(ops, inputs)]);
  return {
    of: (matrices) =>
      layout.chunks
        .map((_, index) => {
          const [sums] = summing.run(...chunkAt(index, [starts, ends, ...matrices]));
          const text = device.read(sums, (values) => values.join());
          sums.dispose();
          return text;
        })
        .join(),
    dispose: () => disposeAll([summing, ...ends]),
  };
}

/** Padding is left out: updates may change it, and a member that has restored the state has zeros there. */
function checksumGraph(ops: GraphOps, inputs: readonly Node[]): Node {
  const [starts, ends, ...chunks] = inputs as [Node, Node, ...Node[]];
  const columns = ops.vector([...new Array(rowElements).keys()], 'uint64');
  const positions = ops.add(ops.cast(starts, 'uint64'), columns);
  const isValue = ops.op('Less', [positions, ops.cast(ends, 'uint64')]);
  const sums = chunks.map((chunk) => {
    let mixed = ops.add(ops.mul(positions, 2 ** 32), ops.cast(ops.bitcast(chunk, 'uint32'), 'uint64'));
    for (const multiplier of multipliers) {
      mixed = ops.mul(mixed, ops.graph.constant({ shape: [], values: BigUint64Array.of(multiplier) }));
      mixed = ops.xor(mixed, ops.shiftRight(mixed, 31));
    }
    return ops.sum(ops.select(isValue, mixed, 0));
  });
  return ops.stack(sums);
}
