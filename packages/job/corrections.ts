// Corrections are the changes that a resumed run accepts (ADR 47). They alter how the remaining steps update the weights,
// or how many there are, but neither the model nor the batches.

import { isDeepStrictEqual } from 'node:util';
import { allAdapters } from '@thaw/graph/stages/select.ts';
import { isRecipeHead, type Optimizer, type ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { valueAt } from './problems.ts';
import type { ResolvedJob } from './resolved-job.ts';
import type { JobSpec } from './schema/job.ts';
import { setField } from './set-fields.ts';

export interface SettingChange {
  /** The setting's name in a stage, or its path in the job file. */
  readonly field: string;
  /** The stage's name; absent for a setting of the whole job. */
  readonly stage?: string;
  /** The earlier value; null if it was unset. */
  readonly from: unknown;
  /** The new value. */
  readonly to: unknown;
}

export interface Correction extends SettingChange {
  /** The first step with the new value. */
  readonly step: number;
}

export const correctableText = 'learning rates, gradientClip, onNonFinite, epochs, patience and maxBadSamples';

const jobFields = ['train.gradientClip', 'train.onNonFinite', 'data.maxBadSamples'];
/** Paths in a resolved stage. */
const stageFields = {
  learningRate: 'learningRate',
  warmup: 'warmupSteps',
  epochs: 'length.epochs',
  steps: 'length.steps',
  patience: 'advanceOn.patience',
};

/** Lists the correctable settings that differ between two jobs with the same stages. */
export function changesBetween(before: ResolvedJob, now: ResolvedJob): SettingChange[] {
  const valuesAt = (path: string) => {
    const [from = null, to = null] = [before, now].map((job) => valueAt(job, path.split('.')));
    return { from, to };
  };
  const ofStages = now.stages.flatMap(({ name: stage }, index) =>
    Object.entries(stageFields).map(([field, path]) => ({ field, stage, ...valuesAt(`stages.${index}.${path}`) })),
  );
  const ofJob = jobFields.map((field) => ({ field, ...valuesAt(field) }));
  return [...ofStages, ...ofJob].filter(({ from, to }) => !isDeepStrictEqual(from, to));
}

/** Gives a job the correctable settings of another. Any difference that remains prevents a resume. */
export function withoutCorrections(job: ResolvedJob, before: ResolvedJob): ResolvedJob {
  const [{ gradientClip, onNonFinite }, { maxBadSamples, badSampleFloor }] = [before.train, before.data];
  return {
    ...job,
    train: { ...job.train, gradientClip, onNonFinite },
    data: { ...job.data, maxBadSamples, badSampleFloor },
    stages: job.stages.map((stage, index) => withSettingsOf(stage, before.stages[index] ?? stage)),
  };
}

/** Gives a stage the correctable settings of another, and the head's share of its learning rate. */
export function withSettingsOf({ headRateFactor: _, ...stage }: ResolvedStage, before: ResolvedStage): ResolvedStage {
  const { learningRate, headRateFactor, warmupSteps, length, advanceOn } = before;
  return {
    ...stage,
    learningRate,
    ...(headRateFactor !== undefined && { headRateFactor }),
    warmupSteps,
    length,
    advanceOn: stage.advanceOn && { ...stage.advanceOn, patience: (advanceOn ?? stage.advanceOn).patience },
  };
}

export function affectsWeights({ field }: SettingChange): boolean {
  return field !== 'data.maxBadSamples';
}

export function affectsStepSize({ field }: SettingChange): boolean {
  return field === 'learningRate' || field === 'train.gradientClip';
}

export function correctionText({ field, stage, from, to, step }: Correction): string {
  const setting = stage === undefined ? field : `${field} of stage "${stage}"`;
  const [before, now] = [from, to].map((value) => (value === null ? 'unset' : JSON.stringify(value)));
  return `${setting} is ${now} instead of ${before} from step ${step}`;
}

/** The key of `train.optimizer` under which a job file can correct the learning rate. */
export function optimizerKind({ optimizer }: JobSpec['train']): Optimizer['kind'] {
  return (Object.keys(optimizer ?? {})[0] ?? 'adam') as Optimizer['kind'];
}

/** A tenth of an absurd rate would diverge again. */
const advisedRateMax = { adaptive: 1e-3, sgd: 1e-2 };

/**
 * For each stage, the `FIELD=VALUE` that lowers its learning rate at least tenfold, or null if no field sets that rate.
 * `spec` is the job file's. `rateFactor` is the factor by which restarts have lowered the rate already.
 */
export function lowerRateSettings({ train }: JobSpec, { stages }: ResolvedJob, rateFactor = 1): (string | null)[] {
  const kind = optimizerKind(train);
  const isSgd = kind === 'sgd' || kind === 'momentum';
  return stages.map(({ select, onEnter, learningRate }, index) => {
    if (!isSgd && isRecipeHead(stages, index)) return null;
    const most = advisedRateMax[isSgd ? 'sgd' : 'adaptive'];
    const lowered = (rate: number): number => Number(Math.min((rateFactor * rate) / 10, most).toPrecision(2));
    if (train.schedule?.stages) return `train.schedule.stages[${index}].learningRate=${lowered(learningRate)}`;
    // A preset's rates are multiples of the optimizer's: at most a tenth where it unfreezes after a converged head.
    const unfreezes =
      onEnter === 'restoreBest' && select.some((one) => one !== allAdapters && !one.startsWith('head/'));
    const base = train.optimizer?.[kind]?.learningRate ?? Math.min(learningRate, most) * (unfreezes ? 10 : 1);
    return `train.optimizer.${kind}.learningRate=${lowered(base)}`;
  });
}

/** Says how to apply a `FIELD=VALUE`. An edit of the file has no effect on a field that `overrides` set. */
export function settingAdvice(setting: string, overrides: readonly string[] = []): string {
  const { path } = setField(setting);
  const isOverridden = overrides.some((one) => setField(one).path.every((key, index) => key === path[index]));
  return isOverridden ? `resume with \`--set '${setting}'\`` : `set ${setting.replace('=', ' to ')} in the job file`;
}
