// The arithmetic of a training step, around the all-reduce. The CPU step computes in this process's memory, and the
// device step keeps weights, optimizer state and gradients on a GPU. test/parity/training-step.slow.test.ts is the
// contract of both.

import type { EngineModel, ShardWork, StageProgram } from '@thaw/engine/engine.ts';
import { packMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { Accumulator } from '../accumulation/accumulator.ts';
import type { ShardContribution, StepContribution, StepResult } from '../collective/collective.ts';
import type { Replica, ScheduledRound } from '../rounds/replica.ts';
import type { StatisticsRule } from '../state/batch-statistics.ts';
import type { StateSnapshot, TrainState } from '../state/train-state.ts';
import type { Applied, UpdateRule } from '../state/update-rule.ts';

export interface TrainingStep<Shard extends ComputedShard = ComputedShard> {
  /** Computes a shard's gradient. `buffer` supplies host memory for it, if it needs any. */
  backward(work: ShardWork, buffer: () => Float32Array): Shard;
  /** Returns this member's input to the all-reduce. */
  collect(step: number, shards: readonly Shard[]): Pick<StepContribution, 'shards' | 'summed'>;
  /** Applies the all-reduced step to the state and the model's weights. Throws NonFinite. */
  apply(result: StepResult, learningRate: number): Applied;
  /** Starts a round of local steps, which takes the place of the three methods above. */
  beginRound(round: ScheduledRound): Replica;
  /** Starts a run of steps with gradient accumulation, which takes their place too. */
  beginAccumulation(): Accumulator;
  /** A digest of the state that does not depend on how the member came by it. A device downloads no values for it. */
  digest(): string;
  snapshot(): StateSnapshot;
  /** Makes the EMA weights, if there are any, the model's weights. The caller puts the previous ones back. */
  useAverages(): void;
  /** Brings the values in the TrainState up to date. Call it before reading them. */
  syncState(): void;
  /** Frees the step's own copy of the state, without saving it. The next step starts from the TrainState. */
  release(): void;
}

export interface ComputedShard {
  readonly shard: number;
  /** The host memory that the gradient occupies. */
  readonly gradient: Float32Array | null;
  dispose?(): void;
}

export interface StepOptions {
  readonly model: Pick<EngineModel, 'writeWeights' | 'adoptWeights'>;
  readonly program: Pick<
    StageProgram,
    'layout' | 'gradients' | 'gradientsOnDevice' | 'featuresOnDevice' | 'uploadBatch'
  >;
  readonly state: TrainState;
  readonly rule: UpdateRule;
  /** The job's number of shards. */
  readonly shards: number;
  /** The running statistics that every step updates. */
  readonly statistics: Omit<StatisticsRule, 'reference'>;
}

/** A shard without readable samples contributes zeros, with as many statistics as the other shards. */
export function emptyShard(shard: number, statistics: number): ShardContribution {
  return {
    shard,
    gradient: null,
    count: 0,
    weight: 0,
    loss: 0,
    statistics: packMetrics(null, new BigInt64Array(statistics)),
  };
}
