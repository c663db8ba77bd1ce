// Test fixture: an epoch over two small shards with a one-feature stub model, which records a member's actions.

import { sumVectors } from '@thaw/common/wire/frames/announcement.ts';
import type { MicroBatch, ShardWork, StageProgram } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { noStatistics, type StatisticsLayout } from '@thaw/graph/stages/batch-statistics.ts';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { Mixing } from '@thaw/job/resolved-job.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import { stepsPerEpoch } from '@thaw/schedule/steps.ts';
import { packMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { FeatureSource } from '../../cache/feature-source.ts';
import type { SampleRef } from '../../cache/level.ts';
import { programSource } from '../../cache/program-source.ts';
import type { StepDone } from '../../checkpoints/checkpoints.ts';
import type { Collective, Generation, ShardContribution, StepResult } from '../../collective/collective.ts';
import type { CommsLink } from '../../link/comms-link.ts';
import { newBoardBuffer, progressBoard } from '../../link/progress-board.ts';
import type { JobContext } from '../../stage/job-context.ts';
import type { StageRuntime } from '../../stage/stage-runtime.ts';
import { trainEpoch } from '../epoch.ts';
import { epochData } from '../epoch-data.ts';
import type { EpochWork } from '../epoch-work.ts';
import { createStepGradients, type StepGradients } from '../step-gradients.ts';
import { emptyShard } from '../training-step.ts';

export const microBatch = 4;
export const shards = [
  Uint32Array.from([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]),
  Uint32Array.from([10, 11, 12, 13, 14, 15, 16, 17, 18]),
];
/** The sync point number that requests a halt instead of a checkpoint. */
export const haltingPlan = 9;
export const perEpoch = stepsPerEpoch(
  shards.map(({ length }) => length),
  microBatch,
);
export const seed = 3;
const layout = tensorLayout([{ name: 'head/kernel', shape: [2] }]);

type HostBatch = MicroBatch & { readonly features: Float32Array };

interface Options {
  readonly onNonFinite?: 'fail' | 'skipRare' | 'skipStep';
  readonly bad?: readonly number[];
  readonly steps?: readonly [first: number, last: number];
  readonly classWeights?: readonly number[] | null;
  readonly mixup?: Mixing | null;
  readonly cutmix?: Mixing | null;
  readonly moved?: StatisticsLayout;
  /** Overrides fields of the all-reduce result. */
  readonly agreed?: (step: number) => Partial<StepResult>;
  /** The sums of the epoch's steps before the first one. */
  readonly priorSums?: EpochSums__Output;
  /** The sync point that this member knows of after each step, and what all have acknowledged. */
  readonly plan?: (step: number) => number;
  /** Ids of the validation set. */
  readonly validation?: readonly string[];
  readonly views?: number;
  readonly stageEpochs?: number;
  /** Gradients of the first step that this member has computed before. */
  readonly gradients?: StepGradients;
  /** Overrides for the directive and the stage. */
  readonly directive?: Partial<Train__Output>;
  readonly stage?: Partial<StageRuntime['stage']>;
}

export function noGradients(): StepGradients<ShardContribution> {
  return createStepGradients({ gradientAt: () => new Float32Array(layout.length) });
}

const quietLink = { check: () => {}, interruptible: (work: Promise<unknown>) => work, observe: () => {} };

const evaluated = (validation: readonly string[]) => ({ validation: { ids: validation }, test: { ids: [] } });

/** Runs one member's epoch over one-byte images with a loss of 0.5 per sample, and records all calls. */
export function anEpoch(options: Options = {}) {
  const { bad = [], steps = [1, perEpoch], moved = noStatistics } = options;
  const { agreed = () => ({}), stageEpochs = 1, gradients = noGradients() } = options;
  const seen = { loaded: [] as number[], order: [] as string[], batches: [] as HostBatch[], applied: [] as number[] };
  const asked: string[] = [];
  const updates: { readonly learningRate: number }[] = [];
  const contributed: (readonly ShardContribution[])[] = [];
  const board = progressBoard(newBoardBuffer());
  const program = {
    partition: { boundary: ['input'], boundaryFloats: 1 },
    features: (input: Uint8Array) => Float32Array.from(input),
    startFeatures: (input: Uint8Array) => () => [Float32Array.from(input)],
  } as unknown as StageProgram;
  const loadBlock = async (refs: readonly SampleRef[]) => {
    seen.loaded.push(...refs.map(({ index }) => index));
    seen.order.push(...refs.map(({ set, view }) => `${set} ${view}`));
    const input = new Uint8Array(blockSize);
    for (const [row, { index }] of refs.entries()) input[row] = index;
    return { input, present: refs.map(({ index }) => !bad.includes(index)) };
  };
  const features = programSource({
    program,
    memoryBytes: 1e6,
    blockSize,
    board,
    checkCanceled: async () => {},
    loadBlock,
  });
  const collective = {
    async exchange({ step, shards: local, acknowledgedSyncPoint }) {
      contributed.push(local);
      const total = (field: 'count' | 'weight' | 'loss') =>
        local.reduce((sum, contribution) => sum + contribution[field], 0);
      return {
        step,
        sums: new Int32Array(layout.length),
        exponents: new Int32Array(1),
        weight: total('weight'),
        count: total('count'),
        loss: total('loss'),
        nonFinite: [],
        statistics: sumVectors(local.map(({ statistics = new BigInt64Array(0) }) => statistics)),
        seconds: { announce: 0, reduce: 0 },
        bytes: { sent: 1, received: 2 },
        acknowledgedSyncPoint,
        ...agreed(step),
      };
    },
  } as Partial<Collective> as Collective;
  const runtime = {
    stage: { name: 'head', microBatch, learningRate: 1, warmupSteps: 0, curve: 'constant', ...options.stage },
    program,
    layout,
    features: recorded(features, asked),
    loadBlock,
    interruptible: quietLink.interruptible,
    grids: { input: [{ offset: 0, height: 1, width: 1, channels: 1 }], boundary: [] },
    stepsPerEpoch: perEpoch,
    stageSteps: stageEpochs * perEpoch,
    statistics: { moved, adapted: noStatistics },
    bits: 32,
    onNonFinite: options.onNonFinite ?? 'fail',
    hasAccuracy: true,
    backward({ shard, batch, count }: ShardWork): ShardContribution {
      if (count === 0) return emptyShard(shard, moved.length);
      seen.batches.push(batch as HostBatch);
      const loss = batch.weights.reduce((sum, weight) => sum + weight, 0) / 2;
      const statistics = packMetrics({ correct: 1 }, BigInt64Array.from(moved.length > 0 ? [BigInt(count), 1n] : []));
      return { shard, gradient: new Float32Array(layout.length).fill(1), count, weight: count, loss, statistics };
    },
    collect: (_step: number, computed: readonly ShardContribution[]) => ({ shards: computed }),
    apply({ step }: StepResult, learningRate: number) {
      seen.applied.push(step);
      updates.push({ learningRate });
      return { learningRate, gradientNorm: 1, penalty: 0.25 };
    },
  } as unknown as StageRuntime;
  const link = { ...quietLink, board } as unknown as CommsLink;
  const context = aContext(options);
  const members = [{ incarnation: '0', name: 'trainer-0' }];
  const generation: Generation = { number: 1, members, shardOwners: [0, 0], firstStep: 1 };
  const directive = { ...aDirective(steps, options.priorSums), ...options.directive };
  const done: StepDone[] = [];
  const checkpoints: EpochWork['checkpoints'] = {
    isHaltAgreed: ({ acknowledgedSyncPoint }) => acknowledgedSyncPoint === haltingPlan,
    newestSyncPoint: () => options.plan?.(done.length + 1) ?? 0,
    afterStep: async (step) => void done.push(step),
  };
  const positions: (readonly [step: number, samples: number])[] = [];
  const membership = { term: 1, revision: 1, generation, rank: 0 };
  const of = { ...membership, directive, context, runtime, collective, link, checkpoints };
  const trained = trainEpoch({
    ...of,
    data: epochData(of),
    now: () => performance.now(),
    turn: async () => undefined,
    log: { debug: () => undefined },
    gradients,
    applied: (step, { count }) => void positions.push([step, Number(count)]),
  });
  return { trained, seen, asked, updates, contributed, board, done, places: positions };
}

function aContext(options: Options): JobContext {
  const { classWeights = null, mixup = null, cutmix = null, validation = [], views = 1 } = options;
  const rows = Array.from({ length: 19 }, (_, i) => i);
  return {
    job: {
      model: { preprocessing: {} },
      task: 'imageClassification',
      train: { seed, classWeights, mixup, cutmix },
      data: { views, augment: [] },
      trainers: { gpus: 0 },
    },
    manifest: {
      sets: { train: { ids: rows.map((i) => `sample ${i}`), labels: rows }, ...evaluated(validation) },
    },
    shards,
    graph: { layers: [] },
  } as unknown as JobContext;
}

function aDirective([firstStep, lastStep]: readonly [number, number], priorSums: EpochSums__Output | null = null) {
  const rest = { stage: 2, epoch: 5, stageFirstStep: 1, epochFirstStep: 1, checkpointMember: 0 };
  return { ...rest, firstStep, lastStep, priorSums } as Train__Output;
}

/** Wraps a source to record each fill, and how many samples each step prepares and prefetches. */
function recorded(source: FeatureSource, asked: string[]): FeatureSource {
  return {
    ...source,
    fill(refs, later) {
      asked.push('fill');
      return source.fill(refs, later);
    },
    prepare(refs, upcoming = () => []) {
      asked.push(`${refs.length} then ${upcoming(100).length}`);
      return source.prepare(refs, upcoming);
    },
  };
}
