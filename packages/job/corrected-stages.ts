// Applies a job file's corrections to the stored stages of a stopped run. The rules of the defaults read the corrected fields
// too, so resolving the file alone could change the warmup, the local steps, or even the number of stages.

import { isDeepStrictEqual } from 'node:util';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { optimizerKind, withSettingsOf } from './corrections.ts';
import type { ResolvedJob } from './resolved-job.ts';
import type { JobSpec } from './schema/job.ts';

/** How far a stopped run has come. */
export interface TrainedSoFar {
  /** The number of stages that keep their settings. */
  readonly endedStages: number;
  /** The next stage's length up to its checkpoint, including the epoch and the step in progress. */
  readonly begun?: { readonly epochs: number; readonly steps: number } | undefined;
}

export interface EditedRun extends TrainedSoFar {
  readonly stored: ResolvedJob;
  /** The job file of the stored job, and that of the resume. */
  readonly before: JobSpec;
  readonly now: JobSpec;
}

/** `fresh` are the stages that a new run of the job file would have. */
export function correctedStages(fresh: readonly ResolvedStage[], run: EditedRun): ResolvedStage[] {
  return run.stored.stages.map((stage, index) =>
    index < run.endedStages ? stage : correctedStage(stage, counterpartOf(stage, fresh), index, run),
  );
}

function correctedStage(stage: ResolvedStage, fresh: ResolvedStage, index: number, run: EditedRun): ResolvedStage {
  const [before, now] = [writtenSettings(run.before, index), writtenSettings(run.now, index)];
  const isEdited = (field: keyof typeof now): boolean =>
    !isDeepStrictEqual([before.preset, before[field]], [now.preset, now[field]]);
  return withSettingsOf(stage, {
    ...stage,
    ...(isEdited('learningRate') && { learningRate: fresh.learningRate }),
    ...(isEdited('warmup') && { warmupSteps: fresh.warmupSteps }),
    ...(isEdited('patience') && { advanceOn: fresh.advanceOn }),
    ...(isEdited('length') && { length: atLeast(fresh.length, index === run.endedStages ? run.begun : undefined) }),
  });
}

/** A stage that a new run would lack, such as `head-decay`, follows the stage with its layers, but gets no longer. */
function counterpartOf(stage: ResolvedStage, fresh: readonly ResolvedStage[]): ResolvedStage {
  const named = fresh.find(({ name }) => name === stage.name);
  if (named) return named;
  const { learningRate, length } = fresh.find(({ select }) => isDeepStrictEqual(select, stage.select)) ?? stage;
  const isShorter = length.kind === 'epochs' && stage.length.kind === 'epochs' && length.epochs < stage.length.epochs;
  return { ...stage, learningRate, ...(isShorter && { length }) };
}

function atLeast(length: ResolvedStage['length'], begun: TrainedSoFar['begun']): ResolvedStage['length'] {
  if (!begun) return length;
  return length.kind === 'epochs'
    ? { ...length, epochs: Math.max(length.epochs, begun.epochs) }
    : { ...length, steps: Math.max(length.steps, begun.steps) };
}

/** The fields of a job file that set a stage's correctable values. The preset sets all of them. */
function writtenSettings({ train }: JobSpec, index: number) {
  const stage = train.schedule?.stages?.[index];
  return {
    preset: train.schedule?.preset,
    learningRate: stage?.learningRate ?? train.optimizer?.[optimizerKind(train)]?.learningRate,
    warmup: stage?.warmup,
    patience: stage?.advanceOn?.patience,
    length: [stage?.epochs ?? train.schedule?.epochs, stage?.steps],
  };
}
