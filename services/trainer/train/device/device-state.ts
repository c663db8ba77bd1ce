// Holds a stage's trainable weights, optimizer slots and weight averages on the device. The model's weights are views of
// the same memory. The TrainState keeps the update counts; its values are stale until download().

import { type DeviceTensor, disposeAll } from '../../engine/device/device.ts';
import { type DeviceKernel, deviceKernel } from '../../engine/device/device-kernel.ts';
import { type HostVectors, rowElements } from '../../engine/device/padded-layout.ts';
import { slotNames } from '../state/optimizers.ts';
import type { TensorState } from '../state/train-state.ts';
import type { UpdateRule } from '../state/update-rule.ts';
import type { StepOptions } from '../step/training-step.ts';
import type { Chunks, DeviceMatrix } from './device-matrix.ts';

export interface DeviceState {
  /** The TrainState's tensors, in layout order. */
  readonly tensors: readonly TensorState[];
  /** The value, the slots, and the average once there is one. */
  readonly matrices: Chunks[];
  /** Counts updates. A stage with EMA has averages from then on. */
  count(updates: number): void;
  /** Makes the first of the matrices the model's weights. */
  publish(matrices: Chunks[]): void;
  /** Copies the values, slots and averages into the TrainState. */
  download(): void;
  dispose(): void;
}

export function deviceState(matrix: DeviceMatrix, { model, state, rule }: StepOptions): DeviceState {
  const names = matrix.layout.entries.map(({ name }) => name);
  const tensors = names.map((name) => state.get(name) as TensorState);
  const joining = joiningKernel(matrix);
  const matrices = hostVectors(tensors, rule).map((vectors) => matrix.upload(vectors));
  const publish = (published: Chunks[]): void => {
    const views = joining.run(...(published[0] as Chunks));
    disposeAll(published[0] as Chunks);
    published[0] = views.slice(names.length);
    model.adoptWeights(new Map(names.map((name, index) => [name, views[index] as DeviceTensor])));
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
    download() {
      for (const [index, values] of hostVectors(tensors, rule).entries())
        matrix.download(matrices[index] as Chunks, values);
    },
    dispose: () => disposeAll([joining, ...matrices.flat()]),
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
function hostVectors(tensors: readonly TensorState[], { optimizer }: UpdateRule): HostVectors[] {
  return [
    tensors.map(({ value }) => value),
    ...slotNames(optimizer).map((slot) => tensors.map(({ slots }) => slots.get(slot))),
    ...(tensors[0]?.average ? [tensors.map(({ average }) => average?.values)] : []),
  ];
}
