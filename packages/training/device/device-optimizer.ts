// Takes optimizer steps on a device: one kernel measures the gradient, and one updates the state.

import { type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import { fusedKernel } from '@thaw/engine/device/device-kernel.ts';
import { type Constant, constantOf } from '@thaw/engine/tensorflow/tensor-memory.ts';
import { decayOf, stepSize } from '../state/optimizers.ts';
import type { Applied } from '../state/update-rule.ts';
import type { Chunks, DeviceMatrix } from './device-matrix.ts';
import { type Factors, factorNames, measureGraph, type UpdateKind, updateGraph } from './update-graph.ts';

export interface DeviceOptimizer {
  /** The table of a step's factors, which the other methods take once it is uploaded. */
  factorsOf(step: StepFactors): Constant;
  /** Returns the totals of a gradient. `state` starts with the value. */
  measure(table: DeviceTensor, gradient: Chunks, state: readonly Chunks[]): DeviceTensor;
  /** Replaces the chunks of `state`, and returns the totals with the result of its check. */
  update(table: DeviceTensor, gradient: Chunks, state: Chunks[], totals: DeviceTensor): DeviceTensor;
  /** Waits for the device and downloads totals. */
  read(totals: DeviceTensor): Totals;
  dispose(): void;
}

export interface StepFactors {
  readonly learningRate: number;
  /** The divisor of the gradient sum. */
  readonly weight: number;
  /** Each tensor's number of this update, from 1. */
  readonly updates: readonly number[];
  /** The exponents of an all-reduced gradient. */
  readonly exponents?: Int32Array;
}

export interface Totals extends Omit<Applied, 'learningRate'> {
  /** The layout index of the first tensor with NaN or infinity, if there is one. */
  readonly nonFinite: readonly number[];
}

export function deviceOptimizer(matrix: DeviceMatrix, kind: UpdateKind): DeviceOptimizer {
  const { device, layout } = matrix;
  const { rule } = kind;
  const measuring = fusedKernel(device, 'measure', (ops, ...inputs) => measureGraph(ops, kind, inputs));
  const updating = fusedKernel(device, 'update', (ops, ...inputs) => updateGraph(ops, kind, inputs));
  const anchors =
    rule.l2sp === 0
      ? layout.chunks.map(() => device.upload(constantOf([0], 'float32')))
      : matrix.upload(layout.entries.map(({ name }) => rule.pretrained.get(name)?.data));
  return {
    factorsOf({ learningRate, weight, updates, exponents }) {
      const rows = updates.flatMap((update, index) => {
        const isKernel = rule.roles[index] === 'kernel';
        const rate = learningRate * (rule.rateFactors[index] as number);
        const factors: Factors<number> = {
          scale: 2 ** -(exponents?.[index] ?? 0),
          share: 1 / weight,
          l2: isKernel ? rule.l2 : 0,
          rate: stepSize(rule.optimizer, rate, update),
          decay: isKernel ? rate * decayOf(rule.optimizer) : 0,
        };
        return factorNames.map((name) => factors[name]);
      });
      return constantOf(rows, 'float32', [updates.length, factorNames.length]);
    },
    measure: (table, gradient, [value = []]) =>
      matrix.pass({ kernel: measuring, constants: [table], read: [matrix.entries, gradient, anchors, value] }),
    update: (table, gradient, replaced, totals) =>
      matrix.pass({
        kernel: updating,
        totals,
        constants: [table],
        read: [matrix.entries, gradient, anchors],
        replaced,
      }),
    read(totals) {
      const [squares = 0, penalties = 0, mark = 0] = device.read(totals, (values) => values.slice() as Float64Array);
      const nonFinite = mark >= 1 ? [layout.entries.length - mark] : [];
      return { gradientNorm: Math.sqrt(squares), penalty: penalties / 2, nonFinite };
    },
    dispose: () => disposeAll([measuring, updating, ...anchors]),
  };
}
