// The arithmetic of overlapped steps (docs/adr/0053-overlapped-steps.md). A step is computed while the previous one is
// still being all-reduced, at a forecast of the weights. The forecasts are part of the state, so results do not depend on
// whether the two really overlapped.

import type { ShardContribution, StepResult, SummedGradients } from '../../collective/collective.ts';
import type { ShardWork } from '../../engine/engine.ts';
import type { Applied } from '../state/update-rule.ts';

export interface Overlap {
  /** Moves a micro-batch to the GPU in the background. Its features may be overwritten as soon as this returns. */
  upload(work: ShardWork): Promise<UploadedShard>;
  /** Gives the model the step's forecast. All steps before the previous one must have been applied or skipped. */
  begin(step: number): OverlappedStep;
  /** Gives the model the weights of the state again. No background work may be running. */
  dispose(): void;
}

export interface UploadedShard extends Pick<ShardWork, 'shard' | 'count'> {
  dispose(): void;
}

export interface OverlappedStep {
  /** Starts the backward pass of a shard, which it disposes, and adds the gradient to this member's sum. */
  add(shard: UploadedShard): void;
  /** Resolves with this member's input to the all-reduce. The sum of a single member stays on its GPU. */
  collect(isAlone: boolean): Promise<{ readonly shards: ShardContribution[]; readonly summed: SummedGradients }>;
  /**
   * Updates the state, and writes the forecast of the step after the next. It calls `queued` as soon as that step may
   * begin. The model's weights stay as they are. Throws NonFinite.
   */
  apply(reduced: StepResult, learningRate: number, queued: () => void): Promise<Applied>;
  /** Replaces apply() in a skipped step. The forecast may have caused the skip, so the state's weights replace it. */
  skip(): void;
  /** Waits for the step's background work, and frees its memory. */
  close(): Promise<void>;
}

/** Calls `changed` at every update of the state, for the owner of a counter of changes. */
export function observingUpdates(overlap: Overlap, changed: () => void): Overlap {
  return {
    ...overlap,
    begin(number) {
      const step = overlap.begin(number);
      const skip = (): void => {
        step.skip();
        changed();
      };
      return { ...step, skip, apply: (...given) => step.apply(...given).finally(changed) };
    },
  };
}

/**
 * A forecast extends the latest update by this many steps. Without it, the delay would make momentum unstable at a third
 * of the learning rate.
 */
export const forecastSteps = 1.5;
