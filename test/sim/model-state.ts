// A simulated trainer's stages: the production state, training step and serialization, around a tiny model. The model
// has its own copy of the weights, as an engine does. Gradients depend on them, so a skipped, repeated or wrongly sharded
// step changes all later states.

import { createHash } from 'node:crypto';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { MicroBatch, MicroBatchGradient, WeightsSnapshot } from '@thaw/engine/engine.ts';
import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import { noStatistics } from '@thaw/graph/stages/batch-statistics.ts';
import { type Accumulator, observingUpdates } from '@thaw/training/accumulation/accumulator.ts';
import type { Replica } from '@thaw/training/rounds/replica.ts';
import type { TrainedStages, TrainingStage } from '@thaw/training/stage/training-stage.ts';
import { allocateState } from '@thaw/training/state/state-parts.ts';
import {
  decodeState,
  encodedLength,
  enterStage,
  type StateSnapshot,
  snapshotOf,
  stateDigest,
  type TrainState,
  valuesOf,
} from '@thaw/training/state/train-state.ts';
import type { UpdateRule } from '@thaw/training/state/update-rule.ts';
import { cpuStep } from '@thaw/training/step/cpu-step.ts';
import type { Scenario } from './scenario.ts';
import { computeGradient, type ShardStep, type StageTensors, source, stageTensors, wholeModel } from './small-model.ts';

/** The simulated model needs only to know which micro-batch it has. */
export const microBatchAt = (at: ShardStep): MicroBatch => at as unknown as MicroBatch;

export class ModelState implements TrainedStages {
  readonly #scenario: Scenario;
  readonly #copy: () => Promise<void>;
  readonly #weights = new Map<string, Float32Array>();
  #state: TrainState = new Map();
  #open: { readonly index: number; readonly stage: TrainingStage } | null = null;
  #changes = 0;
  /** Part of every evaluation, so that a trainer with another head changes the job's metrics. */
  #head = '';
  /** The last step that was applied to this state. It is null for a new, restored or received state. */
  appliedStep: number | null = null;

  /** `copy` waits for a copy from or to the GPU. */
  constructor(scenario: Scenario, copy: () => Promise<void>) {
    this.#copy = copy;
    this.#scenario = scenario;
    this.#replace(new Map());
  }

  setBlockOrder = (): void => undefined;
  setHead = ({ cut, pooling }: HeadCandidate): void => {
    this.#head ||= `${cut} ${pooling}`;
  };
  current = (): TrainState => this.#state;
  takeOver = (outline: Uint8Array): TrainState => this.#replace(allocateState(outline, this.#state));
  arrived = (): void => void this.#replace(this.#state);
  restore = (bytes: Uint8Array, what: string): void => void this.#replace(decodeState(bytes, what));
  restoreSource = (): void => void this.#replace(new Map());
  snapshot = (): StateSnapshot => snapshotOf(this.#state);
  encodedLength = (): number => encodedLength(this.#state);
  changes = (): number => this.#changes;
  digest = (): string => stateDigest(this.#state);
  assertFrozenIntact = (): true => true;

  enter(index: number, { resetOptimizer: reset }: { readonly resetOptimizer: boolean }): TrainingStage {
    if (this.#open?.index !== index || reset) this.#open = { index, stage: this.#openStage(index, reset) };
    return this.#open.stage;
  }

  snapshotWeights(): WeightsSnapshot {
    const weights = new Map(this.#weights);
    return {
      apply: () => {
        for (const [name, values] of weights) this.#weights.set(name, values);
      },
      moveToCpu: () => undefined,
      dispose: () => weights.clear(),
    };
  }

  async evaluating<T>(weights: WeightsSnapshot | null, work: () => Promise<T>): Promise<T> {
    const before = this.snapshotWeights();
    weights?.apply();
    try {
      return await work();
    } finally {
      before.apply();
    }
  }

  gradients({ layout }: StageTensors, at: ShardStep, gradient: Float32Array): MicroBatchGradient {
    const { loss, correct } = computeGradient(layout, (name) => this.#weights.get(name) as Float32Array, at, gradient);
    return { gradient, loss, metrics: { correct }, moments: new Float32Array(0) };
  }

  /** Returns a number below `bound` that is a function of the weights and the arguments. */
  hash(bound: number, ...what: readonly (string | number)[]): number {
    const hash = createHash('sha256').update(this.#head + what.join('/'));
    for (const { name } of wholeModel.specs) hash.update(this.#weights.get(name) as Float32Array);
    return hash.digest().readUInt32LE(0) % bound;
  }

  #openStage(index: number, reset: boolean): TrainingStage {
    const { plan, optimizers, localSteps } = this.#scenario;
    const {
      name,
      stepsPerEpoch,
      steps,
      accumulatesGradients,
      shards = plan.shards,
    } = plan.stages[index] as Scenario['plan']['stages'][number];
    const tensors = stageTensors(index);
    const { layout, specs } = tensors;
    const rule: UpdateRule = {
      optimizer: optimizers[index] as UpdateRule['optimizer'],
      rateFactors: specs.map(() => 1),
      roles: layout.entries.map(({ name }) => specs.find((spec) => spec.name === name)?.role ?? 'kernel'),
      l2: 0.001,
      l2sp: 0.01,
      pretrained: source,
      clipNorm: 1,
      emaDecay: null,
      stage: { index, name },
    };
    this.#changes += 1;
    enterStage(this.#state, specs, { ...rule, reset, source });
    const step = cpuStep({
      model: { writeWeights: (values) => this.#write(values), adoptWeights: noDevice },
      program: {
        layout,
        gradients: (batch, target = new Float32Array(layout.length)) =>
          this.gradients(tensors, batch as unknown as ShardStep, target),
        gradientsOnDevice: noDevice,
        featuresOnDevice: noDevice,
        uploadBatch: noDevice,
      },
      state: this.#state,
      rule,
      shards,
      statistics: { layout: noStatistics, samplesMax: shards, contributionsMax: shards },
    });
    return {
      ...step,
      apply: (reduced, learningRate) => {
        this.#changes += 1;
        return step.apply(reduced, learningRate);
      },
      beginRound: (round) => {
        this.#changes += 1;
        return inPieces(step.beginRound(round), layout.length);
      },
      beginAccumulation: () => observingUpdates(this.#delayed(step.beginAccumulation()), () => this.#changes++),
      stage: {
        name,
        shards,
        learningRate: 0.01,
        warmupSteps: 2,
        curve: 'linear',
        localSteps: localSteps[index] as number,
        ...(accumulatesGradients && { accumulatesGradients }),
      },
      layout,
      statistics: { moved: noStatistics },
      stepsPerEpoch,
      stageSteps: steps,
      bits: 32,
      onNonFinite: 'skipStep',
      hasAccuracy: true,
      gradientBuffers: (shards) => shards,
    };
  }

  /** Makes the copies take time, as on a GPU, so that directives arrive while they run. */
  #delayed(accumulator: Accumulator): Accumulator {
    const later = async <T>(work: Promise<T>): Promise<T> => (await Promise.all([work, this.#copy()]))[0];
    return {
      upload: (work) => later(accumulator.upload(work)),
      begin() {
        const step = accumulator.begin();
        return { ...step, collect: () => later(step.collect()) };
      },
    };
  }

  #replace(state: TrainState): TrainState {
    this.#state = state;
    this.#open = null;
    this.appliedStep = null;
    this.#changes += 1;
    this.#write(new Map([...source, ...valuesOf(state)]));
    return state;
  }

  #write(values: Weights): void {
    for (const [name, { data }] of values) this.#weights.set(name, data.slice());
  }
}

const pieceElements = 7;

/** Writes and reads a round's words piece by piece, as a GPU does. */
function inPieces(replica: Replica, length: number): Replica {
  const pieceEnds = Array.from({ length: Math.ceil(length / pieceElements) }, (_, piece) =>
    Math.min(length, (piece + 1) * pieceElements),
  );
  const pieceOf = (vector: Int32Array, piece: number) => vector.subarray(piece * pieceElements, pieceEnds[piece]);
  const early = new Map<number, Int32Array>();
  return {
    ...replica,
    sum() {
      const [whole, words] = [replica.sum(), new Int32Array(length)];
      whole.write(0, new Int32Array(0), words);
      return {
        ...whole,
        pieceEnds,
        write(piece, _exponents, parts) {
          pieceOf(parts, piece).set(pieceOf(words, piece));
          return true;
        },
        read: (piece, sums) => void early.set(piece, pieceOf(sums, piece).slice()),
      };
    },
    average(reduced) {
      const sums = reduced.sums.slice();
      for (const [piece, values] of early) pieceOf(sums, piece).set(values);
      replica.average({ ...reduced, sums });
    },
  };
}

function noDevice(): never {
  throw new Error('the simulated model has no device');
}

export function digestOfStored(bytes: Uint8Array): string {
  return stateDigest(decodeState(bytes, 'a stored state'));
}
