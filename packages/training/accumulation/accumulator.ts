// The arithmetic of a synchronous step on many shards (docs/adr/0053-video-lora-steps.md). A member adds each shard's
// gradient to one integer sum as soon as it is computed, so its memory does not grow with its shards.

import type { ShardWork } from '@thaw/engine/engine.ts';
import type { ShardContribution, StepResult, SummedGradients } from '../collective/collective.ts';
import type { Applied } from '../state/update-rule.ts';

export interface Accumulator {
  /** Moves a micro-batch to the GPU in the background. Its features may be overwritten as soon as this returns. */
  upload(work: ShardWork): Promise<UploadedShard>;
  /** The previous step must be closed. */
  begin(): AccumulatedStep;
}

export interface UploadedShard extends Pick<ShardWork, 'shard' | 'count'> {
  dispose(): void;
}

export interface AccumulatedStep {
  /** Starts the backward pass of a shard, which it disposes, and adds the gradient to this member's sum. */
  add(shard: UploadedShard): void;
  /** Resolves with this member's input to the all-reduce. */
  collect(): Promise<{ readonly shards: ShardContribution[]; readonly summed: SummedGradients }>;
  /** Applies the all-reduced step to the state and the model's weights. Throws NonFinite. */
  apply(reduced: StepResult, learningRate: number): Applied;
  /** Waits for the step's background work, and frees its memory. */
  close(): Promise<void>;
}

/** Calls `changed` at every update of the state, for the owner of a counter of changes. */
export function observingUpdates(accumulator: Accumulator, changed: () => void): Accumulator {
  return {
    ...accumulator,
    begin() {
      const step = accumulator.begin();
      const apply: AccumulatedStep['apply'] = (...given) => {
        changed();
        return step.apply(...given);
      };
      return { ...step, apply };
    },
  };
}
