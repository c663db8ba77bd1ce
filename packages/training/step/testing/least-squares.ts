// Test fixture: the production training loop on a least-squares problem.

import { philox } from '@thaw/common/random/stream.ts';
import { noStatistics } from '@thaw/graph/stages/batch-statistics.ts';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { noCheckpoints } from '../../checkpoints/checkpoints.ts';
import { singleMemberCollective, singleMemberGeneration } from '../../collective/single-member.ts';
import { newBoardBuffer, progressBoard } from '../../link/progress-board.ts';
import { enterStage, type TensorState, type TrainState } from '../../state/train-state.ts';
import { cpuStep } from '../cpu-step.ts';
import { trainEpoch } from '../epoch.ts';
import type { EpochWork } from '../epoch-work.ts';
import { createStepGradients } from '../step-gradients.ts';
import type { StepOptions } from '../training-step.ts';

export const [length, defaultShards, learningRate] = [400, 4, 0.002];
const spec = { name: 'kernel', shape: [length], role: 'kernel' } as const;
const layout = tensorLayout([spec]);
export const adam = { kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-7 } as const;
const curvatures = Array.from({ length }, (_, i) => 10 ** -(i % 7));

/** The optimum is 0, and a sample's target is mostly noise. The curvatures span six orders of magnitude. */
export function gradientAt(weights: ArrayLike<number>, step: number, shard: number, noise = 20): number[] {
  const { uniform } = philox(step, shard);
  return curvatures.map((curvature, i) => curvature * ((weights[i] as number) + noise * (uniform() - 0.5)));
}

export interface Options {
  readonly optimizer: Optimizer;
  readonly steps: number;
  readonly localSteps?: number;
  readonly accumulatesGradients?: true;
  readonly clipNorm?: number;
  /** The steps after which the loop is left and entered again. */
  readonly stops?: readonly number[];
  readonly shards?: number;
  /** The range of a sample's target. */
  readonly noise?: number;
  readonly emaDecay?: number;
  readonly onNonFinite?: 'fail' | 'skipRare' | 'skipStep';
  readonly mayDiverge?: true;
  /** `huge` is a finite loss that is too large for the epoch's sums. */
  readonly trouble?: (step: number, shard: number) => 'empty' | 'NaN' | 'huge' | null;
}

export async function trained({
  optimizer,
  steps,
  localSteps,
  emaDecay,
  onNonFinite = 'fail',
  trouble,
  ...options
}: Options) {
  const { shards = defaultShards, noise, accumulatesGradients, clipNorm = null, stops = [] } = options;
  const state: TrainState = new Map();
  let weights: Float32Array = new Float32Array(length).fill(1);
  enterStage(state, [spec], {
    optimizer,
    reset: false,
    source: new Map([['kernel', { ...spec, data: weights }]]),
  });
  const gradients = ({ step, shard }: { step: number; shard: number }, gradient: Float32Array) => {
    gradient.set(gradientAt(weights, step, shard, noise));
    const found = trouble?.(step, shard);
    if (found === 'NaN') gradient[3] = Number.NaN;
    return { gradient, loss: found === 'huge' ? 1e12 : 0.5, metrics: { correct: 1 }, moments: new Float32Array(0) };
  };
  const writeWeights: StepOptions['model']['writeWeights'] = (values) => {
    weights = values.get('kernel')?.data.slice() as Float32Array;
  };
  const rule = {
    optimizer,
    rateFactors: [1],
    roles: ['kernel'],
    l2: 0,
    l2sp: 0,
    pretrained: new Map(),
    clipNorm,
  };
  const step = cpuStep({
    model: { writeWeights },
    program: { layout, gradients },
    rule: { ...rule, emaDecay: emaDecay ?? null, stage: { index: 0, name: 'only' } },
    statistics: { layout: noStatistics, samplesMax: shards, contributionsMax: shards },
    state,
    shards,
  } as unknown as StepOptions);
  const [collective, generation] = [singleMemberCollective(), singleMemberGeneration(shards, 'alone')];
  await collective.open({ generation, stage: 0, rank: 0, layout, tensorSet: 'ab'.repeat(32), shards });
  const stage = { name: 'only', learningRate, warmupSteps: 0, curve: 'constant', localSteps, accumulatesGradients };
  const board = progressBoard(newBoardBuffer());
  const shown: number[] = [];
  const make = async (at: number, shard: number) => {
    shown.push(board.get('step'));
    return { shard, batch: { step: at, shard }, count: trouble?.(at, shard) === 'empty' ? 0 : 1 };
  };
  const work = {
    runtime: { ...step, stage, layout, statistics: { moved: noStatistics }, stepsPerEpoch: steps, onNonFinite },
    data: { fill: async () => {}, batchesOf: () => ({ cached: () => [], prepare: async () => {}, make }) },
    link: { board, check() {}, observe() {}, interruptible: (work: unknown) => work },
    gradients: createStepGradients(collective),
    checkpoints: noCheckpoints,
    log: { debug() {} },
    now: () => 0,
    turn: async () => {},
    applied() {},
    generation,
    collective,
    rank: 0,
  };
  let sums = noSums;
  try {
    for (const [index, stopStep] of [...stops, steps].entries()) {
      const range = {
        firstStep: (stops[index - 1] ?? 0) + 1,
        stopStep,
        lastStep: steps,
        mayDiverge: options.mayDiverge,
      };
      const directive = { stage: 0, epoch: 0, stageFirstStep: 1, epochFirstStep: 1, priorSums: sums, ...range };
      ({ sums } = await trainEpoch({ ...work, directive } as unknown as EpochWork));
    }
  } finally {
    await collective.close();
  }
  return { tensor: state.get('kernel') as TensorState, sums, shown, weights };
}
