// The interfaces through which the training loop reaches a stage and the training state. They name no engine, model or
// dataset, so the simulator runs the production loop on a model of its own. stage-runtime.ts implements them.

import type { WeightsSnapshot } from '@thaw/engine/engine.ts';
import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import type { StageStatistics } from '@thaw/graph/stages/batch-statistics.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { SumBits } from '../collective/core/scale.ts';
import type { StateSnapshot, TrainState } from '../state/train-state.ts';
import type { TrainingStep } from '../step/training-step.ts';

export interface TrainingStage
  extends Pick<TrainingStep, 'backward' | 'collect' | 'apply' | 'beginRound' | 'beginAccumulation'> {
  readonly stage: Pick<
    ResolvedStage,
    'name' | 'learningRate' | 'warmupSteps' | 'curve' | 'localSteps' | 'accumulatesGradients' | 'shards'
  >;
  /** The trainable tensors. */
  readonly layout: TensorLayout;
  readonly statistics: Pick<StageStatistics, 'moved'>;
  readonly stepsPerEpoch: number;
  /** Maximum number of steps in the stage, which the learning-rate schedule spans. */
  readonly stageSteps: number;
  /** Bit width of the integers in the all-reduce. */
  readonly bits: SumBits;
  readonly onNonFinite: ResolvedJob['train']['onNonFinite'];
  /** Whether the task counts correct predictions. */
  readonly hasAccuracy: boolean;
  /** How many of the collective's buffers a member with this many shards fills in a step. */
  gradientBuffers(shards: number): number;
}

/** A training state that can be sent to another member, or replaced by that of another member. */
export interface TransferableState {
  /** The state with its current values. The caller must not change it. */
  current(): TrainState;
  /** Replaces the state with one of the outlined structure, and returns it to be filled. */
  takeOver(structure: Uint8Array): TrainState;
  /** Called when the state from takeOver() is filled. */
  arrived(): void;
}

export interface TrainedStages<Stage extends TrainingStage = TrainingStage> extends TransferableState {
  /** Sets the order that `ranked(n)` selects from: all block names in unfreezing order. An empty list is ignored. */
  setBlockOrder(order: readonly string[]): void;
  /** Switches to the model that the head search has chosen, before any training. Later calls are ignored. */
  setHead(head: HeadCandidate): void;
  /** Opens a stage, or reuses the open one. A directive newer than `revision` cancels its feature extraction. */
  enter(index: number, options: { readonly resetOptimizer: boolean; readonly revision: number }): Stage;
  /** Replaces the state with an encoded one, whose bytes training then modifies in place. `what` names it in errors. */
  restore(bytes: Uint8Array, what: string): void;
  /** Resets to the source weights, as before any training. */
  restoreSource(): void;
  snapshot(): StateSnapshot;
  /** The weights that the open stage trains, as an evaluation would use them now. They last until the stage closes. */
  snapshotWeights(): WeightsSnapshot;
  /** Runs `work` with these weights, or else with the current ones. In a stage with EMA, those are the averages. */
  evaluating<T>(weights: WeightsSnapshot | null, work: () => Promise<T>): Promise<T>;
  /** Size of the encoded state in bytes. */
  encodedLength(): number;
  /** A counter that increases with every change of the state. */
  changes(): number;
  /** A digest for comparing the members' states. */
  digest(): string;
  /** Checks that no frozen tensor has changed. Throws FrozenChanged naming the tensor; returns true for the report. */
  assertFrozenIntact(): true;
}
