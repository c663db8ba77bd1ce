// A stage together with the rules that have set its values, and the facts that those rules read.

import { allAdapters } from '@thaw/graph/stages/select.ts';
import type { AdvanceRule, Optimizer, ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { isLowerBetter, objectiveOf } from '@thaw/tasks/tasks.ts';
import type { z } from 'zod';
import type { StageFacts } from '../job-facts.ts';
import type { JobSpec } from '../schema/job.ts';
import { stageSchema } from '../schema/stage.ts';
import { applyChange, type RuleContext, type RuleEffect, type RuleText } from './rule.ts';

export const defaultMicroBatch = 16;
export const headLayers = 'head/**';

export interface ScheduleFacts extends RuleContext, StageFacts {
  readonly spec: JobSpec;
  /** The job file's `train.schedule.epochs`. */
  readonly epochs: number | undefined;
  readonly optimizer: Optimizer;
  /** The optimizer's learning rate. */
  readonly learningRate: number;
  /** Whether that rate comes from the job file. */
  readonly isRateSet: boolean;
  readonly microBatch: number;
  readonly shards: number;
  readonly trainSamples: number;
  /** The steps of an epoch, before a large dataset gets more shards. */
  readonly stepsPerEpoch: number;
  /** The number of features, if the head is a linear probe. */
  readonly probeWidth: number | undefined;
}

export interface StageDraft {
  readonly stage: ResolvedStage;
  /** The paths are relative to the stage. */
  readonly effects: readonly RuleEffect[];
}

export type StageValues = Partial<ResolvedStage>;
export type NamedValues = StageValues & Pick<ResolvedStage, 'name'>;
/** The values that a rule gives a stage, or false if the rule does not apply. */
export type RuleValues = readonly [RuleText, StageValues] | false;

/** A stage that a rule creates. Its other values are those of a listed stage that sets no field. */
export function newStage(facts: ScheduleFacts, rule: RuleText, values: NamedValues): StageDraft {
  const stage = { ...resolveStage({ name: values.name }, facts), ...values };
  return { stage, effects: [{ rule, changed: Object.keys(stage) }] };
}

export function withValues(draft: StageDraft, { spec }: ScheduleFacts, ...all: readonly RuleValues[]): StageDraft {
  const trace = [...draft.effects];
  let { stage } = draft;
  for (const [rule, values] of all.filter((one) => one !== false))
    stage = applyChange(rule, stage, { ...stage, ...values }, { spec, trace });
  return { stage, effects: trace };
}

/** For a stage that has no earlier one to be compared with. */
export function withoutRollback({ stage: { onWorse: _, ...stage }, effects }: StageDraft): StageDraft {
  const without = ({ changed, ...effect }: RuleEffect) => ({
    ...effect,
    changed: changed.filter((path) => path !== 'onWorse'),
  });
  return { stage, effects: effects.map(without) };
}

export function inEpochs(epochs: number): ResolvedStage['length'] {
  return { kind: 'epochs', epochs };
}

/** False for a language model, which keeps its LM head. */
export function hasNewHead({ spec }: ScheduleFacts): boolean {
  return !objectiveOf(spec.task).predictions.isGenerative;
}

/** The patterns of a stage that trains these layers and the new head. */
export function withHead(layers: string, facts: ScheduleFacts): string[] {
  return hasNewHead(facts) ? [headLayers, layers] : [layers];
}

/** The optimizer's learning rate if the job file sets none. */
export function defaultLearningRate({ usualRate = 1e-3 }: Pick<StageFacts, 'usualRate'>): number {
  return usualRate;
}

export function usesSgd({ optimizer: { kind } }: ScheduleFacts): boolean {
  return kind === 'sgd' || kind === 'momentum';
}

/** Fills in the fields that a stage inherits from the job. */
export function resolveStage(given: z.input<typeof stageSchema>, facts: ScheduleFacts): ResolvedStage {
  const [stage, { train }] = [stageSchema.parse(given), facts.spec];
  return {
    name: stage.name,
    select: stage.trainable ?? withHead(allAdapters, facts),
    length: stage.steps === undefined ? inEpochs(stage.epochs ?? 1) : { kind: 'steps', steps: stage.steps },
    advanceOn: stage.advanceOn ? stopOn(stage.advanceOn) : null,
    optimizer: facts.optimizer,
    learningRate: stage.learningRate ?? facts.learningRate,
    warmupSteps: stage.warmup,
    curve: stage.curve,
    layerDecay: stage.layerDecay,
    batchNorm: stage.batchNorm,
    optimizerState: stage.optimizerState,
    onEnter: stage.onEnter,
    ...(stage.onWorse !== 'keep' && { onWorse: 'rollback' }),
    l2sp: stage.l2sp,
    microBatch: stage.microBatch ?? facts.microBatch,
    // A decay of 0 is equivalent to no EMA.
    emaDecay: (stage.ema ?? train.ema?.decay ?? 0) || null,
    ...withLocalSteps(stage.localSteps ?? train.localSteps ?? 1, facts),
  };
}

/** The field is set only if it changes training. One shard has nothing to average. */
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
