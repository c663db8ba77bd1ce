// The batch size, learning rate and local steps that go with the shards of a large dataset (ADR 28). Stages keep their
// epochs, and values that the job file sets stay as they are.

import { allAdapters } from '@thaw/graph/stages/select.ts';
import { advisedLocalStepsMax, commonLocalSteps, localLearningRateMax } from '@thaw/schedule/local-steps-advice.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { stageStepsMax } from '@thaw/schedule/steps.ts';
import { baseShards } from '../schema/data.ts';
import type { Schedule } from '../schema/train.ts';
import { hasClips } from './input-rules.ts';
import type { RuleText } from './rule.ts';
import type { ScheduleFacts, StageDraft } from './stage-draft.ts';
import { hasNewHead, withLocalSteps, withValues } from './stage-draft.ts';

const headMicroBatchMax = 32;
/** Pretrained layers tolerate a higher learning rate only up to a point, and that of adapters is high already. */
const rateFactorMax = { backbone: 2, adapters: 1 };
const epochRoundsMin = 12;
const adapterLocalStepsMax = 4;
const localStepsPerSample = 4;

type ListedStage = NonNullable<Schedule['stages']>[number];

/** Scales a stage to the shards of `more-shards`. `listed` is its entry in the job file, unless it is a preset's. */
export function atScale(draft: StageDraft, facts: ScheduleFacts, listed?: ListedStage): StageDraft {
  const [{ stage }, { spec, shards }, factor] = [draft, facts, shardFactor(facts)];
  if (factor === 1) return draft;
  const isGrown = isHead(stage) && !listed?.microBatch && !spec.train.microBatch;
  const microBatch = isGrown ? Math.min(headMicroBatchMax, factor * stage.microBatch) : stage.microBatch;
  const warmupSteps = Math.min(stage.warmupSteps, Math.ceil(epochSteps(microBatch, facts) / 2));
  const batched = withValues(
    draft,
    facts,
    [largeDatasetRules.largeBatch, { microBatch, ...(!listed && { warmupSteps }) }],
    // All presets get the same head stage, so that one job can reuse another's. plan/head-batches.ts merges its shards.
    !listed && isHead(stage) && hasClips(spec) && [largeDatasetRules.headShards, { shards }],
  );
  const scaled = withRounds(batched, facts, listed);
  if (facts.isRateSet || listed?.learningRate !== undefined) return scaled;
  const rate = scaledRate(stage, (factor * microBatch) / stage.microBatch);
  const rateMax = takesLocalSteps(stage, facts) ? stageRateMax(scaled.stage, shards) : rate;
  const rule = rate > rateMax ? largeDatasetRules.localRate : largeDatasetRules.largeBatch;
  return withValues(scaled, facts, [rule, { learningRate: Math.min(rate, rateMax) }]);
}

function scaledRate(stage: ResolvedStage, batchFactor: number): number {
  const { backbone, adapters } = rateFactorMax;
  const factorMax = isHead(stage) ? Number.POSITIVE_INFINITY : stage.select.includes(allAdapters) ? adapters : backbone;
  return Number((stage.learningRate * Math.min(Math.sqrt(batchFactor), factorMax)).toPrecision(2));
}

/** Gives a stage the most local steps that all limits allow, unless the job file sets them. */
export function withRounds(draft: StageDraft, facts: ScheduleFacts, listed?: ListedStage): StageDraft {
  const [{ stage }, { task, train }] = [draft, facts.spec];
  if (!takesLocalSteps(stage, facts) || (listed?.localSteps ?? train.localSteps)) return draft;
  const steps = epochSteps(stage.microBatch, facts);
  const longest = Math.min(advisedLocalStepsMax, floorPowerOfTwo(steps / epochRoundsMin));
  const usual = commonLocalSteps(task, [{ localSteps: longest, steps: stageStepsMax(stage, steps) }]);
  const [limitRule, limit] = trainsOnlyAdapters(stage)
    ? [largeDatasetRules.adapterRounds, adapterLocalStepsMax]
    : [largeDatasetRules.smallBatchRounds, localStepsPerSample * floorPowerOfTwo(stage.microBatch)];
  const rules = [largeDatasetRules.localSteps, ...(usual > limit ? [limitRule] : [])];
  const values = withLocalSteps(Math.min(usual, limit), facts);
  const effects = values.localSteps ? rules.map((rule) => ({ rule, changed: ['localSteps'] })) : [];
  return { stage: { ...stage, ...values }, effects: [...draft.effects, ...effects] };
}

/** The highest learning rate that suits a stage's local steps. */
export function stageRateMax(stage: ResolvedStage, shards: number): number {
  const isShort = trainsOnlyAdapters(stage) && localStepsOf(stage) <= adapterLocalStepsMax;
  return isShort ? Number.POSITIVE_INFINITY : localLearningRateMax(shards);
}

function takesLocalSteps(stage: ResolvedStage, facts: ScheduleFacts): boolean {
  return shardFactor(facts) > 1 && !isHead(stage) && hasNewHead(facts);
}

function floorPowerOfTwo(limit: number): number {
  return 2 ** Math.floor(Math.log2(limit));
}

function shardFactor({ spec, shards }: ScheduleFacts): number {
  return shards / baseShards(spec.data);
}

export function epochSteps(microBatch: number, { trainSamples, shards }: ScheduleFacts): number {
  return Math.ceil(trainSamples / (shards * microBatch));
}

function isHead({ select }: ResolvedStage): boolean {
  return select.every((pattern) => pattern.startsWith('head/'));
}

function trainsOnlyAdapters({ select }: ResolvedStage): boolean {
  return select.every((pattern) => pattern === allAdapters || pattern.startsWith('head/'));
}

export const largeDatasetRules = {
  largeBatch: {
    name: 'large-batch',
    when: '`more-shards` applies',
    sets: `a head's micro-batch in proportion, up to ${headMicroBatchMax}, and learning rates by the square root of the batch size, at most doubled for blocks and unchanged for adapters`,
    why: "A head's step costs the host more time than the GPU.",
  },
  localSteps: {
    name: 'local-steps',
    when: '`more-shards` applies to a stage that trains the backbone, except in a language model and in the LoRA stage of a video job',
    sets: `up to ${advisedLocalStepsMax} local steps, with at least ${epochRoundsMin} rounds per epoch`,
    why: 'The all-reduce would take most of a step.',
  },
  smallBatchRounds: {
    name: 'small-batch-rounds',
    when: '`local-steps` applies',
    sets: `at most ${localStepsPerSample} local steps for each sample of a micro-batch`,
    why: 'Shards with small micro-batches drift apart sooner.',
  },
  adapterRounds: {
    name: 'adapter-rounds',
    when: 'a stage with `local-steps` trains only adapters and the head',
    sets: `at most ${adapterLocalStepsMax} local steps, and no limit on the learning rate`,
    why: 'Adapters need a high rate, and their gradient is small.',
  },
  localRate: {
    name: 'local-rate',
    when: '`local-steps` applies',
    sets: `a learning rate of at most ${localLearningRateMax(1)} / √shards`,
    why: 'Shards drift apart at a higher rate.',
  },
  headShards: {
    name: 'head-shards',
    when: '`more-shards` applies to a video job with a preset',
    sets: 'a number of shards for the head stages alone',
    why: "A head's batch must not depend on the shards that LoRA needs.",
  },
} satisfies Record<string, RuleText>;
