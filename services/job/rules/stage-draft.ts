// The schedule that the stage rules work on, and the facts that they read.

import type { AdvanceRule, Optimizer, ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { isLowerBetter, objectiveOf } from '@thaw/tasks/tasks.ts';
import type { z } from 'zod';
import type { StageFacts } from '../job-facts.ts';
import type { JobSpec } from '../schema/job.ts';
import { stageSchema } from '../schema/stage.ts';
import type { Preset } from './presets.ts';
import { withAdaptersTrained } from './presets.ts';
import type { Rule, RuleContext } from './rule.ts';

export const defaultMicroBatch = 16;

export interface Stages {
  readonly stages: readonly ResolvedStage[];
}

export interface ScheduleFacts extends RuleContext, StageFacts {
  readonly spec: JobSpec;
  /** Undefined if the job file lists its stages. */
  readonly preset: Preset | undefined;
  readonly optimizer: Optimizer;
  /** The optimizer's learning rate. */
  readonly learningRate: number;
  readonly microBatch: number;
  readonly shards: number;
  readonly trainSamples: number;
  /** The steps of an epoch, before a large dataset gets more shards. */
  readonly stepsPerEpoch: number;
  /** The number of features, if the head is a linear probe. */
  readonly probeWidth: number | undefined;
}

export type StageRule = Rule<Stages, ScheduleFacts>;

/** The optimizer's learning rate if the job file sets none. */
export function defaultLearningRate({ usualRate = 1e-3 }: Pick<StageFacts, 'usualRate'>): number {
  return usualRate;
}

export function usesSgd({ optimizer: { kind } }: ScheduleFacts): boolean {
  return kind === 'sgd' || kind === 'momentum';
}

/** Builds a rule's `apply` from the changes to one stage. */
export function eachStage(
  change: (stage: ResolvedStage, facts: ScheduleFacts, index: number) => Partial<ResolvedStage> | null,
): StageRule['apply'] {
  return ({ stages }, facts) => ({
    stages: stages.map((stage, index) => ({ ...stage, ...change(stage, facts, index) })),
  });
}

/** Fills in the fields that a stage inherits from the job. */
export function resolveStage(given: z.input<typeof stageSchema>, facts: ScheduleFacts): ResolvedStage {
  const [stage, { task, train }] = [stageSchema.parse(given), facts.spec];
  return {
    name: stage.name,
    select: stage.trainable ?? withAdaptersTrained(!objectiveOf(task).predictions.isGenerative),
    length:
      stage.steps === undefined ? { kind: 'epochs', epochs: stage.epochs ?? 1 } : { kind: 'steps', steps: stage.steps },
    advanceOn: stage.advanceOn ? stopOn(stage.advanceOn) : null,
    optimizer: facts.optimizer,
    learningRate: stage.learningRate ?? facts.learningRate,
    warmupSteps: stage.warmup,
    curve: stage.curve,
    layerDecay: stage.layerDecay,
    batchNorm: stage.batchNorm,
    optimizerState: stage.optimizerState,
    onEnter: stage.onEnter,
    ...(stage.onWorse === 'rollback' && { onWorse: stage.onWorse }),
    l2sp: stage.l2sp,
    microBatch: stage.microBatch ?? facts.microBatch,
    // A decay of 0 is equivalent to no EMA.
    emaDecay: (stage.ema ?? train.ema?.decay ?? 0) || null,
    ...withLocalSteps(stage.localSteps ?? train.localSteps ?? 1, facts),
  };
}

/** The field is set only if it changes training, so that other jobs keep their digests. One shard has nothing to average. */
export function withLocalSteps(localSteps: number, { shards }: ScheduleFacts): Pick<ResolvedStage, 'localSteps'> {
  return localSteps === 1 || shards === 1 ? {} : { localSteps };
}

type StopFields = Omit<AdvanceRule, 'mode' | 'minDelta'> & {
  readonly mode?: AdvanceRule['mode'] | undefined;
  readonly minDelta?: number;
};

export function stopOn(rule: StopFields): AdvanceRule {
  return { ...rule, minDelta: rule.minDelta ?? 0, mode: rule.mode ?? (isLowerBetter(rule.metric) ? 'min' : 'max') };
}

/** A model often gets worse at the peak learning rate, so a cosine stage has over half its epochs to improve. */
export function cosinePatience(epochs: number): number {
  return Math.floor(epochs / 2) + 1;
}

export function halfEpochWarmup(stepsPerEpoch: number): number {
  return Math.min(100, Math.ceil(stepsPerEpoch / 2));
}
