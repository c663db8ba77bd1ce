// Holds a stage's trainable weights, optimizer slots and weight averages on the device, and updates them there. The
// model's weights are views of the same memory. The TrainState keeps the update counts; its values are stale until
// download().

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type DeviceTensor, disposeAll } from '../../engine/device/device.ts';
import { type DeviceKernel, deviceKernel } from '../../engine/device/device-kernel.ts';
import { type HostVectors, rowElements } from '../../engine/device/padded-layout.ts';
import { type Constant, constantOf } from '../../engine/tensorflow/tensor-memory.ts';
import { decayOf, slotNames, stepSize } from '../state/optimizers.ts';
import type { TensorState } from '../state/train-state.ts';
import {
  type Applied,
  becameNonFinite,
  clipFactor,
  type ReducedGradient,
  type UpdateRule,
} from '../state/update-rule.ts';
import type { StepOptions } from '../step/training-step.ts';
import { type Chunks, chunkAt, type DeviceMatrix } from './device-matrix.ts';
import { type Factors, factorNames, measureGraph, updateGraph } from './update-graph.ts';

export interface DeviceOptimizer {
  /** Applies one step, given the integer sums of its gradient. Throws NonFinite. */
  update(sums: Chunks, reduced: ReducedGradient, learningRate: number): Applied;
  /** Copies the values, slots and averages into the TrainState. */
  download(): void;
  dispose(): void;
}

export function deviceOptimizer(matrix: DeviceMatrix, { model, state, rule }: StepOptions): DeviceOptimizer {
  const { device, layout } = matrix;
  const names = layout.entries.map(({ name }) => name);
  const tensors = names.map((name) => state.get(name) as TensorState);
  const measuring = deviceKernel(device, 'measure', (ops, ...inputs) => measureGraph(ops, rule, inputs));
  const updating = deviceKernel(device, 'update', (ops, ...inputs) => updateGraph(ops, rule, inputs));
  const joining = joiningKernel(matrix);
  /** The value, the slots, and the average once there is one. */
  const vectors = hostVectors(tensors, rule).map(matrix.upload);
  const anchors =
    rule.l2sp === 0
      ? layout.chunks.map(() => device.upload(constantOf([0], 'float32')))
      : matrix.upload(names.map((name) => rule.pretrained.get(name)?.data));

  const publishWeights = (): void => {
    const views = joining.run(...(vectors[0] as Chunks));
    disposeAll(vectors[0] as Chunks);
    vectors[0] = views.slice(names.length);
    model.adoptWeights(new Map(names.map((name, index) => [name, views[index] as DeviceTensor])));
  };
  /** Runs a graph on every chunk, and replaces the chunks that it returns. */
  const pass = (kernel: DeviceKernel, sums: Chunks, factors: Constant) => {
    const table = device.upload(factors);
    const matrices = [matrix.entries, sums, anchors, ...vectors];
    let totals = device.upload(constantOf([0, 0, 0], 'float64'));
    for (const index of layout.chunks.keys()) {
      const [added, ...updated] = kernel.run(totals, table, ...chunkAt(index, matrices));
      totals.dispose();
      totals = added;
      for (const [vector, chunk] of updated.entries()) {
        vectors[vector] ??= [];
        disposeAll(vectors[vector].splice(index, 1, chunk));
      }
    }
    const [squares = 0, penalties = 0, nonFinite = 0] = device.read(totals, (values) => values.slice() as Float64Array);
    disposeAll([table, totals]);
    return { gradientNorm: Math.sqrt(squares), penalty: penalties / 2, nonFinite };
  };
  const download = (): void => {
    for (const [index, values] of hostVectors(tensors, rule).entries())
      matrix.download(vectors[index] as Chunks, values);
  };

  publishWeights();
  return {
    update(sums, reduced, learningRate) {
      invariant(reduced.weight > 0, 'an update without samples');
      for (const tensor of tensors) countUpdate(tensor, rule);
      const factors = (clip: number): Constant => factorTable(tensors, { rule, reduced, learningRate, clip });
      const clip = rule.clipNorm === null ? null : clipFactor(rule, pass(measuring, sums, factors(1)).gradientNorm);
      const { nonFinite, ...measured } = pass(updating, sums, factors(clip ?? 1));
      disposeAll(sums);
      publishWeights();
      if (nonFinite < 1) return { learningRate, ...measured };
      download();
      throw becameNonFinite(...firstNonFinite(names, tensors), { rule, reduced });
    },
    download,
    dispose: () => disposeAll([measuring, updating, joining, ...anchors, ...vectors.flat()]),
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

function countUpdate(tensor: TensorState, { emaDecay, stage }: UpdateRule): void {
  tensor.updates += 1;
  if (emaDecay !== null) tensor.average ??= { stage: stage.index, values: new Float32Array(tensor.value.length) };
}

interface Update {
  readonly rule: UpdateRule;
  readonly reduced: ReducedGradient;
  readonly learningRate: number;
  readonly clip: number;
}

function factorTable(tensors: readonly TensorState[], { rule, reduced, learningRate, clip }: Update): Constant {
  const rows = tensors.flatMap(({ updates }, index) => {
    const isKernel = rule.roles[index] === 'kernel';
    const rate = learningRate * (rule.rateFactors[index] as number);
    const factors: Factors<number> = {
      scale: 2 ** -(reduced.exponents[index] as number),
      weight: reduced.weight,
      l2: isKernel ? rule.l2 : 0,
      clip,
      rate: stepSize(rule.optimizer, rate, updates),
      decay: isKernel ? rate * decayOf(rule.optimizer) : 0,
    };
    return factorNames.map((name) => factors[name]);
  });
  return constantOf(rows, 'float64', [tensors.length, factorNames.length]);
}

function firstNonFinite(names: readonly string[], tensors: readonly TensorState[]): [tensor: string, part: string] {
  for (const [index, { value, slots }] of tensors.entries()) {
    for (const [part, values] of [['value', value] as const, ...slots]) {
      if (!values.every(Number.isFinite)) return [names[index] as string, part];
    }
  }
  throw new ThawError('Internal', 'the device reported NaN or infinity, but the state has none');
}
