// The LoRA stage of a large video job hides each all-reduce behind the next step (ADR 53). Its step has the clips of a
// round of local steps, but each micro-batch in a shard of its own, so that the work divides among more GPUs.

import type { StageFacts } from '../job-facts.ts';
import { trainSizeOf } from '../job-facts.ts';
import { baseShards, defaultShards } from '../schema/data.ts';
import { hasVideoLora, loraMicroBatch, type MicroBatchFacts } from './lora-preset.ts';
import type { Rule, RuleContext } from './rule.ts';
import type { ScheduleFacts } from './stage-draft.ts';

const shardFactor = 4;
/** With larger micro-batches, that many shards would leave the stage too few steps. */
const microBatch = 2;
const fullRateBatchMax = 128;

export const videoShards: Rule<
  Pick<ScheduleFacts, 'microBatch' | 'shards'>,
  RuleContext & StageFacts & Pick<ScheduleFacts, 'spec'>
> = {
  name: 'video-shards',
  when: `\`more-shards\` applies to a video job with \`lp-lora\` and micro-batches of ${microBatch} clips`,
  sets: `${shardFactor} times as many shards, and overlapped steps instead of local steps, at a rate that falls with the square root of the batch size from ${fullRateBatchMax} on. From ${2 * defaultShards} shards on, \`data.shards\` has that effect too`,
  why: 'GPUs then do not wait for the all-reduce, and more numbers of them divide the work evenly.',
  yieldsTo: ['train.localSteps'],
  apply: (batch, facts) =>
    batch.shards > baseShards(facts.spec.data) &&
    overlapsSteps({ ...facts, ...batch, trainSamples: trainSizeOf(facts.labels) })
      ? { ...batch, shards: shardFactor * batch.shards }
      : batch,
};

/** Delayed gradients limit the stable learning rate. The limit falls as a larger batch reduces their noise. */
export function overlappedRateFactor(batchSize: number): number {
  return Math.min(1, Math.sqrt(fullRateBatchMax / batchSize));
}

interface OverlapFacts extends MicroBatchFacts {
  readonly shards: number;
}

export function overlapsSteps(facts: OverlapFacts): boolean {
  const { spec, shards } = facts;
  const isOpen = spec.train.localSteps === undefined && loraMicroBatch(facts) <= microBatch;
  return hasVideoLora(spec) && isOpen && shards >= 2 * defaultShards;
}

/** The shards that determine a head's batch size, which `video-shards` leaves as it is. */
export function undividedShards(facts: OverlapFacts): number {
  return overlapsSteps(facts) && facts.spec.data.shards === undefined ? facts.shards / shardFactor : facts.shards;
}
