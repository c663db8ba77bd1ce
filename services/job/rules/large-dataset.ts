// The batch size, learning rate and local steps that go with the shards of a large dataset (ADR 28). Stages keep their
// epochs, and values that the job file sets stay as they are.

import { allAdapters } from '@thaw/graph/stages/select.ts';
import { advisedLocalStepsMax, commonLocalSteps, localLearningRateMax } from '@thaw/schedule/local-steps-advice.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { stageStepsMax } from '@thaw/schedule/steps.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { baseShards } from '../schema/data.ts';
import type { JobSpec } from '../schema/job.ts';
import { isInVersion } from './rule.ts';
import type { ScheduleFacts, StageRule } from './stage-draft.ts';
import { eachStage, withLocalSteps } from './stage-draft.ts';

const headMicroBatchMax = 32;
/** Pretrained layers tolerate a higher learning rate only up to a point, and that of adapters is high already. */
const rateFactorMax = { backbone: 2, adapters: 1 };
const epochRoundsMin = 12;
const adapterLocalStepsMax = 4;
const localStepsPerSample = 4;

const shortRounds: StageRule = {
  name: 'adapter-rounds',
  since: 5,
  when: 'a stage with `local-steps` trains only adapters and the head',
  sets: `at most ${adapterLocalStepsMax} local steps, and no limit on the learning rate`,
  why: 'Adapters need a high rate, and their gradient is small.',
  apply: eachStage((stage, facts, index) =>
    trainsOnlyAdapters(stage) ? rounds(stage, facts, index, adapterLocalStepsMax) : null,
  ),
};

export const largeDatasetRules: readonly StageRule[] = [
  {
    name: 'large-batch',
    since: 4,
    when: '`more-shards` applies',
    sets: `a head's micro-batch in proportion, up to ${headMicroBatchMax}, and learning rates by the square root of the batch size, at most doubled for blocks and unchanged for adapters`,
    why: "A head's step costs the host more time than the GPU.",
    apply: eachStage((stage, facts, index) => {
      const [factor, written] = [shardFactor(facts), facts.spec.train.schedule?.stages?.[index]];
      if (factor === 1) return null;
      const isGrown = isHead(stage) && !written?.microBatch && !facts.spec.train.microBatch;
      const microBatch = isGrown ? Math.min(headMicroBatchMax, factor * stage.microBatch) : stage.microBatch;
      const rateFactor = Math.sqrt((factor * microBatch) / stage.microBatch);
      const limit = isHead(stage)
        ? rateFactor
        : rateFactorMax[stage.select.includes(allAdapters) ? 'adapters' : 'backbone'];
      const learningRate = Number((stage.learningRate * Math.min(rateFactor, limit)).toPrecision(2));
      return {
        microBatch,
        ...(!isRateSet(facts, index) && { learningRate }),
        ...(!written && { warmupSteps: Math.min(stage.warmupSteps, Math.ceil(epochSteps(microBatch, facts) / 2)) }),
      };
    }),
  },
  {
    name: 'local-steps',
    since: 4,
    when: '`more-shards` applies to a stage that trains the backbone, except in a language model',
    sets: `up to ${advisedLocalStepsMax} local steps, with at least ${epochRoundsMin} rounds per epoch`,
    why: 'The all-reduce would take most of a step.',
    apply: eachStage((stage, facts, index) => rounds(stage, facts, index, advisedLocalStepsMax)),
  },
  {
    name: 'small-batch-rounds',
    since: 6,
    when: '`local-steps` applies',
    sets: `at most ${localStepsPerSample} local steps for each sample of a micro-batch`,
    why: 'Shards with small micro-batches drift apart sooner.',
    apply: eachStage((stage, facts, index) => {
      const longest = localStepsPerSample * 2 ** Math.floor(Math.log2(stage.microBatch));
      return rounds(stage, facts, index, Math.min(advisedLocalStepsMax, longest));
    }),
  },
  shortRounds,
  {
    name: 'local-rate',
    since: 4,
    when: '`local-steps` applies',
    sets: `a learning rate of at most ${localLearningRateMax(1)} / √shards`,
    why: 'Shards drift apart at a higher rate.',
    apply: eachStage((stage, facts, index) => {
      if (!takesLocalSteps(stage, facts) || isRateSet(facts, index)) return null;
      return { learningRate: Math.min(stage.learningRate, stageRateMax(stage, facts.spec, facts.shards)) };
    }),
  },
  {
    name: 'normalized-rounds',
    since: 4,
    when: 'a stage has local steps',
    sets: "the shards' mean gradient in the second moment of Adam and RMSprop",
    why: 'The step size must not grow with the shards.',
    apply: eachStage(({ localSteps }) => (localSteps ? { normalizesRounds: true } : null)),
  },
];

/** The highest learning rate that suits a stage's local steps. */
export function stageRateMax(stage: ResolvedStage, spec: JobSpec, shards: number): number {
  const isShort =
    isInVersion(shortRounds, spec) && trainsOnlyAdapters(stage) && localStepsOf(stage) <= adapterLocalStepsMax;
  return isShort ? Number.POSITIVE_INFINITY : localLearningRateMax(shards);
}

/** The local steps of a stage that trains only adapters and the head, for a preset that builds that stage itself. */
export function adapterRounds(stage: ResolvedStage, facts: ScheduleFacts): Partial<ResolvedStage> {
  const { localSteps } = rounds(stage, facts, 1, adapterLocalStepsMax) ?? stage;
  return localSteps ? { localSteps, normalizesRounds: true } : {};
}

function rounds(stage: ResolvedStage, facts: ScheduleFacts, index: number, localStepsMax: number) {
  const { task, train } = facts.spec;
  if (!takesLocalSteps(stage, facts) || (train.schedule?.stages?.[index]?.localSteps ?? train.localSteps)) return null;
  const steps = epochSteps(stage.microBatch, facts);
  const longest = Math.min(localStepsMax, 2 ** Math.floor(Math.log2(steps / epochRoundsMin)));
  return withLocalSteps(commonLocalSteps(task, [{ localSteps: longest, steps: stageStepsMax(stage, steps) }]), facts);
}

function takesLocalSteps(stage: ResolvedStage, facts: ScheduleFacts): boolean {
  return shardFactor(facts) > 1 && !isHead(stage) && !objectiveOf(facts.spec.task).predictions.isGenerative;
}

function shardFactor({ spec, shards }: ScheduleFacts): number {
  return shards / baseShards(spec.data);
}

export function epochSteps(microBatch: number, { trainSamples, shards }: ScheduleFacts): number {
  return Math.ceil(trainSamples / (shards * microBatch));
}

function isRateSet({ spec: { train } }: ScheduleFacts, index: number): boolean {
  return (train.optimizer ?? train.schedule?.stages?.[index]?.learningRate) !== undefined;
}

function isHead({ select }: ResolvedStage): boolean {
  return select.every((pattern) => pattern.startsWith('head/'));
}

function trainsOnlyAdapters({ select }: ResolvedStage): boolean {
  return select.every((pattern) => pattern === allAdapters || pattern.startsWith('head/'));
}
