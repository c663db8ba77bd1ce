// The LoRA stage of a video job takes synchronous steps (ADR 53). In a large job, each micro-batch has a shard of its own,
// so that the work divides among many GPUs.

import type { StageFacts } from '../job-facts.ts';
import { trainSizeOf } from '../job-facts.ts';
import { baseShards, defaultShards } from '../schema/data.ts';
import { hasVideoLora, loraMicroBatch, type MicroBatchFacts } from './lora-preset.ts';
import type { Rule, RuleContext } from './rule.ts';
import type { ScheduleFacts } from './stage-draft.ts';

const shardFactor = 4;
/** With larger micro-batches, that many shards would leave the stage too few steps. */
const microBatch = 2;
const manyShards = 2 * defaultShards;

export const videoShards: Rule<
  Pick<ScheduleFacts, 'microBatch' | 'shards'>,
  RuleContext & StageFacts & Pick<ScheduleFacts, 'spec'>
> = {
  name: 'video-shards',
  when: `\`more-shards\` applies to a video job with \`lp-lora\` and micro-batches of ${microBatch} clips`,
  sets: `${shardFactor} times as many shards`,
  why: 'The all-reduce is then a small part of a step, and more numbers of GPUs divide the work evenly.',
  yieldsTo: ['train.localSteps'],
  apply: (batch, facts) =>
    batch.shards > baseShards(facts.spec.data) &&
    dividesShards({ ...facts, ...batch, trainSamples: trainSizeOf(facts.labels) })
      ? { ...batch, shards: shardFactor * batch.shards }
      : batch,
};

interface ShardFacts extends MicroBatchFacts {
  readonly shards: number;
}

/** Whether a gradient for each shard would take too much of a trainer's memory. */
export function needsAccumulation({ spec, shards }: ShardFacts): boolean {
  return hasVideoLora(spec) && spec.train.localSteps === undefined && shards >= manyShards;
}

/** The shards that determine a head's batch size, which `video-shards` leaves as it is. */
export function undividedShards(facts: ShardFacts): number {
  return dividesShards(facts) && facts.spec.data.shards === undefined ? facts.shards / shardFactor : facts.shards;
}

function dividesShards(facts: ShardFacts): boolean {
  return needsAccumulation(facts) && loraMicroBatch(facts) <= microBatch;
}
