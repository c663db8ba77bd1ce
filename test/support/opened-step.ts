// Opens the TrainingStep of a small CNN on the host path or on the device path. Both run on the CPU here.

import assert from 'node:assert/strict';
import { stageStatistics, statisticsNames } from '@thaw/graph/stages/batch-statistics.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { unpackMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { singleMemberCollective, singleMemberGeneration } from '@thaw/training/collective/single-member.ts';
import { deviceStep } from '@thaw/training/device/device-step.ts';
import { enterStage, holdStatistics, stateDigest, type TrainState } from '@thaw/training/state/train-state.ts';
import type { UpdateRule } from '@thaw/training/state/update-rule.ts';
import { cpuStep } from '@thaw/training/step/cpu-step.ts';
import type { TrainingStep } from '@thaw/training/step/training-step.ts';
import {
  randomPixels,
  randomWeights,
  smallClasses,
  smallGraph,
  smallPreprocessing,
} from '@thaw/training/testing/small-model.ts';
import { relativeDistance } from './tensor-distance.ts';
import { tensorflowOn } from './tensorflow.ts';

const graph = smallGraph();
const source = randomWeights(graph);
export const microBatch = 4;
export const adam = { kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-7 } as const;
const bgr = { ...smallPreprocessing, channelOrder: 'bgr', mean: [0.4, 0.5, 0.6], std: [0.7, 0.8, 0.9] } as const;

export interface Case extends Partial<UpdateRule> {
  readonly checkpoints?: readonly string[];
  readonly bits?: 16 | 32;
  /** Whether a device has the state in several chunks. Each size of a chunk compiles its own kernels. */
  readonly isSplit?: boolean;
  readonly batchNorm?: 'train' | 'frozen';
  /** The sample weights of each shard. */
  readonly shards?: readonly (readonly number[])[];
}

const defaultShards = [
  [1, 2, 1, 1],
  [0, 0, 0, 0],
  [1, 1, 1, 0],
];

async function open(path: 'host' | 'device', options: Case) {
  const { bits = 32, isSplit = false, batchNorm = 'frozen', shards = defaultShards, checkpoints, ...changes } = options;
  const model = (await tensorflowOn(path)).loadModel(graph, source, imageInput(bgr));
  const { tensors } = selectTrainable(graph, ['**']);
  const running = stageStatistics(graph, { select: ['**'], batchNorm }).moved;
  const trainable = tensors.map(({ name }) => name);
  const program = model.stageProgram({
    trainable,
    seed: 1,
    blockSize: microBatch,
    microBatch,
    task: 'imageClassification',
    loss: plainCrossEntropy,
    statistics: running,
    ...(checkpoints && { checkpoints }),
  });
  const { layout } = program;
  const rule: UpdateRule = {
    optimizer: adam,
    rateFactors: layout.entries.map((_, index) => 0.95 ** index),
    roles: layout.entries.map(({ name }) => (name.endsWith('kernel') ? 'kernel' : 'bias')),
    l2: 0,
    l2sp: 0,
    pretrained: new Map([...source].filter(([name]) => name.startsWith('backbone/'))),
    clipNorm: null,
    emaDecay: null,
    stage: { index: 0, name: 'all' },
    ...changes,
  };
  const state: TrainState = new Map();
  enterStage(state, tensors, { ...rule, reset: false, source });
  holdStatistics(state, statisticsNames(running), source);
  const statistics = { layout: running, samplesMax: 12, contributionsMax: 3 };
  const stepOptions = { model, program, state, rule, shards: 3, statistics };
  const { device } = model;
  assert.equal(device !== null, path === 'device');
  // The second chunk starts inside the two rows of block3_conv/kernel.
  const step: TrainingStep = device
    ? deviceStep({
        ...stepOptions,
        device,
        bits,
        microBatch,
        partitioning: { chunkRows: isSplit ? 11 : 1024, pieceRows: 4 },
      })
    : cpuStep(stepOptions);
  const collective = singleMemberCollective();
  const generation = singleMemberGeneration(shards.length, 'alone');
  await collective.open({
    generation,
    stage: 0,
    rank: 0,
    layout,
    tensorSet: 'ab'.repeat(32),
    shards: shards.length,
    bits,
  });
  let steps = 0;
  const batchAt = (at: number, shard: number, features?: Float32Array) => {
    const weights = shards[shard] as readonly number[];
    const sampleIds = weights.map((_, row) => `${at % 7} ${shard} ${row}`);
    const samples = Buffer.concat(sampleIds.map(randomPixels));
    const labels = weights.map((_, row) => (row + shard) % smallClasses);
    const batch = {
      features: features ?? { samples },
      labels,
      weights: Float32Array.from(weights),
      sampleIds,
      epoch: at,
    };
    return { shard, batch, count: weights.filter(Boolean).length };
  };
  const exchange = async (features?: Float32Array) => {
    steps += 1;
    const computed = shards.map((_, shard) =>
      step.backward(batchAt(steps, shard, features), () => collective.gradientAt(shard)),
    );
    const local = step.collect(steps, computed);
    const result = await collective.exchange({ step: steps, acknowledgedSyncPoint: 0, ...local });
    return { ...result, ...unpackMetrics(result.statistics), local, computed };
  };
  const train = async (count: number) => {
    const metrics: number[] = [];
    for (let i = 0; i < count; i++) {
      const result = await exchange();
      const { gradientNorm, penalty } = step.apply(result, 0.01);
      metrics.push(result.loss, result.metrics.correct as number, gradientNorm, penalty);
    }
    step.syncState();
    return { digest: stateDigest(state), metrics, state };
  };
  const close = (): Promise<void> => {
    step.release();
    program.dispose();
    model.dispose();
    return collective.close();
  };
  return { model, state, step, layout, running, batchAt, exchange, train, close };
}

export async function using<T>(
  path: 'host' | 'device',
  options: Case,
  work: (opened: Opened) => Promise<T>,
): Promise<T> {
  const opened = await open(path, options);
  return work(opened).finally(opened.close);
}

/** The relative distance between two states for each kind of vector. Values count by their change from the source. */
export function stateDistances(found: TrainState, expected: TrainState): Record<string, number> {
  const vectorsOf = (state: TrainState): Record<string, number[]> => {
    const vectors: Record<string, number[]> = {};
    for (const [name, { value, slots, average, updates }] of state) {
      const change = (values: Float32Array) => values.map((x, i) => x - (source.get(name)?.data[i] as number));
      const own = { value: change(value), ...Object.fromEntries(slots), updates: [updates] };
      for (const [kind, values] of Object.entries({ ...own, ...(average && { average: change(average.values) }) }))
        vectors[kind] = [...(vectors[kind] ?? []), ...values];
    }
    return vectors;
  };
  const [a, b] = [vectorsOf(found), vectorsOf(expected)];
  return Object.fromEntries(Object.entries(b).map(([kind, values]) => [kind, relativeDistance(a[kind] ?? [], values)]));
}

export const optimizers: readonly Optimizer[] = [
  { kind: 'sgd' },
  { kind: 'momentum', momentum: 0.9, nesterov: false },
  { kind: 'momentum', momentum: 0.9, nesterov: true },
  adam,
  { ...adam, kind: 'adamw', weightDecay: 0.1 },
  { kind: 'rmsprop', rho: 0.9, epsilon: 1e-7, momentum: 0 },
  { kind: 'rmsprop', rho: 0.9, epsilon: 1e-7, momentum: 0.5 },
];

export type Opened = Awaited<ReturnType<typeof open>>;
