// Holds a stage's trainable weights, optimizer slots and weight averages on the device. The model's weights are views of
// the same memory. The TrainState keeps the update counts; its values are stale until download().

import { type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import { type DeviceKernel, deviceKernel, fusedKernel } from '@thaw/engine/device/device-kernel.ts';
import type { GraphOps } from '@thaw/engine/device/graph-ops.ts';
import { type CpuVectors, rowElements, rowStarts } from '@thaw/engine/device/padded-layout.ts';
import type { Node } from '@thaw/engine/tensorflow/graph.ts';
import { slotNames } from '../state/optimizers.ts';
import { decodeState, encodeState, type StateSnapshot, type TensorState } from '../state/train-state.ts';
import type { UpdateRule } from '../state/update-rule.ts';
import type { StepOptions } from '../step/training-step.ts';
import { type Chunks, chunkAt, type DeviceMatrix } from './device-matrix.ts';
import { deviceSnapshots } from './device-snapshot.ts';

export interface DeviceState {
  /** The TrainState's tensors, in layout order. */
  readonly tensors: readonly TensorState[];
  /** The value, the slots, and the average once there is one. */
  readonly matrices: Chunks[];
  /** Counts updates. A stage with EMA has averages from then on. */
  count(updates: number): void;
  /** Makes the first of the matrices the model's weights. */
  publish(matrices: Chunks[]): void;
  /** Makes the averages, if there are any, the model's weights. */
  useAverages(): void;
  checksum(): string;
  /** A snapshot of the whole TrainState with the values that are here. */
  snapshot(): StateSnapshot;
  /** Copies the values, slots and averages into the TrainState. */
  download(): void;
  dispose(): void;
}

interface DeviceChecksums {
  /** Waits for the device. */
  of(matrices: readonly Chunks[]): string;
  dispose(): void;
}

/** Odd multipliers from the finalizer of SplitMix64. */
const multipliers = [0xbf58476d1ce4e5b9n, 0x94d049bb133111ebn];

export function deviceState(matrix: DeviceMatrix, { model, state, rule }: StepOptions): DeviceState {
  const names = matrix.layout.entries.map(({ name }) => name);
  const tensors = names.map((name) => state.get(name) as TensorState);
  const joining = joiningKernel(matrix);
  const matrices = cpuVectors(tensors, rule).map((vectors) => matrix.upload(vectors));
  const [checksums, snapshots] = [deviceChecksums(matrix), deviceSnapshots(matrix)];
  /** Makes a matrix the model's weights, and returns the chunks that replace its own. */
  const adopt = (chunks: Chunks): Chunks => {
    const views = joining.run(...chunks);
    disposeAll(chunks);
    model.adoptWeights(new Map(names.map((name, index) => [name, views[index] as DeviceTensor])));
    return views.slice(names.length);
  };
  const publish = (published: Chunks[]): void => {
    published[0] = adopt(published[0] as Chunks);
  };
  publish(matrices);
  return {
    tensors,
    matrices,
    count(updates) {
      for (const tensor of tensors) {
        tensor.updates += updates;
        if (rule.emaDecay === null) continue;
        tensor.average ??= { stage: rule.stage.index, values: new Float32Array(tensor.value.length) };
      }
    },
    publish,
    useAverages() {
      if (tensors[0]?.average) matrices[matrices.length - 1] = adopt(matrices.at(-1) as Chunks);
    },
    checksum: () => checksums.of(matrices),
    snapshot() {
      const encoded = encodeState(state, new Set(cpuVectors(tensors, rule).flat() as Float32Array[]));
      const views = decodeState(encoded, 'a snapshot');
      const targets = names.map((name) => views.get(name) as TensorState);
      return snapshots.take(matrices, { encoded, vectors: cpuVectors(targets, rule) });
    },
    download() {
      for (const [index, values] of cpuVectors(tensors, rule).entries())
        matrix.download(matrices[index] as Chunks, values);
    },
    dispose: () => disposeAll([joining, checksums, snapshots, ...matrices.flat()]),
  };
}

/** Joins the chunks of the values, and returns views of the result: each tensor, then each chunk. */
function joiningKernel({ device, layout: { entries, firstRows, chunks } }: DeviceMatrix): DeviceKernel {
  return deviceKernel(device, 'weights', (ops, ...parts) => {
    const whole = ops.concat(parts);
    const flat = ops.reshape(whole, [-1]);
    return [
      ...entries.map(({ shape, length }, entry) =>
        ops.reshape(ops.slice(flat, (firstRows[entry] as number) * rowElements, length), shape),
      ),
      ...chunks.map(({ firstRow, rows }) => ops.slice(whole, firstRow, rows)),
    ];
  });
}

/** All tensors of a stage get their average in the same step. */
function cpuVectors(tensors: readonly TensorState[], rule: UpdateRule): CpuVectors[] {
  const inSlot = (slot: string): CpuVectors => tensors.map(({ slots }) => slots.get(slot));
  return [
    tensors.map(({ value }) => value),
    ...slotNames(rule.optimizer).map(inSlot),
    ...(tensors[0]?.average ? [tensors.map(({ average }) => average?.values)] : []),
  ];
}

/**
 * Checksums of matrices, computed on the device, with which members compare their states. Each value is mixed with its
 * position by a bijection, and the results are summed modulo 2^64. A single differing value always changes the sum.
 */
function deviceChecksums({ device, layout, starts }: DeviceMatrix): DeviceChecksums {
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
