// The arithmetic of a round of local steps (docs/adr/0028-local-steps.md). A member runs its shards one after another on
// a replica of the shared state, and adds up how each has changed it. The shared state changes only in average().

import type { ShardWork } from '@thaw/engine/engine.ts';
import type { Round } from '@thaw/schedule/rounds.ts';
import type { StepMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { StepResult, SummedGradients } from '../collective/collective.ts';
import type { Applied, UpdateRule } from '../state/update-rule.ts';

export interface ScheduledRound extends Round {
  /** The learning rate of each step. */
  readonly learningRates: readonly number[];
  /** Whether a step with NaN may be left without update(). Otherwise it ends the job, and a GPU updates ahead. */
  readonly maySkip: boolean;
}

export interface Replica {
  /** Resets the replica to the shared state, for the next shard. */
  beginShard(): void;
  /** Returns the same batch, with its features on the GPU. The host's part of that overlaps with the current step. */
  prefetch(work: ShardWork): ShardWork;
  /**
   * Starts the forward and backward pass of a step with at least one sample. A GPU computes it while the caller goes on.
   * `buffer` supplies host memory for the gradient, if it needs any.
   */
  backward(step: number, work: ShardWork, buffer: () => Float32Array): void;
  /** Waits for the backward pass. */
  measure(): MeasuredStep;
  /** Takes the optimizer step of the last backward pass. Throws NonFinite, or leaves that to endShard(). */
  update(): Omit<Applied, 'learningRate'>;
  /** Adds the shard's change to this member's sum, and returns its running statistics as integers. Throws NonFinite. */
  endShard(shard: number): BigInt64Array;
  /** This member's input to the all-reduce, once a shard has ended. */
  sum(): SummedGradients;
  /** Moves the shared state by the mean change. `weight` is the number of shards that have ended on any member. */
  average(reduced: Pick<StepResult, 'sums' | 'isLocal' | 'weight' | 'statistics'>): void;
  /** Gives the model the weights of the shared state again. It must be called, also if the round is abandoned. */
  dispose(): void;
}

export interface MeasuredStep {
  /** The sum of the weighted losses. */
  readonly loss: number;
  readonly metrics: StepMetrics;
  /** Layout indices of tensors whose gradient has NaN or infinity. A GPU finds only the first. */
  readonly nonFinite: readonly number[];
}

/**
 * The rule of a local step. The gradient of one micro-batch is mostly noise, so it is about √shards times as large as
 * that of the global batch. Unless the second moment and the clipping norm allow for this, the averaged steps are that
 * much shorter than the learning rate promises. The end of the round corrects for gradients that are not noise.
 */
export function localRule(rule: UpdateRule, shards: number): UpdateRule {
  const clipNorm = rule.clipNorm === null ? null : rule.clipNorm * Math.sqrt(shards);
  return { ...rule, clipNorm, squareFactor: 1 / shards, emaDecay: null };
}

/** A round's words have a fixed scale. Its magnitudes only tell the collective that there is something to send. */
export function wordMaxima(tensors: number): Uint32Array {
  return new Uint32Array(new Float32Array(tensors).fill(1).buffer);
}
