// Tries pretrained models on a dataset, for `thaw init` and `thaw model compare`: assigns the samples outside the test
// set to folds, and extracts each model's frozen features. probe-scores.ts scores them.

import path from 'node:path';
import { systemClock } from '@thaw/common/system/clock.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import type { GuessedJob } from '@thaw/datasets/guessing/guess-job.ts';
import { contradictedIn, duplicatesIn, findSamples, seenIn } from '@thaw/datasets/index-dataset.ts';
import { type FoldOptions, type SelectionFolds, selectionFolds } from '@thaw/datasets/splits/selection-folds.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { locateDataField, withJobLocation } from '@thaw/plan/error-locations.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { seenBy } from '@thaw/plan/seen-samples.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import { ensureEngine } from '@thaw/terminal/command/ensure-components.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { progressLine } from '@thaw/terminal/progress-line.ts';
import { type ExtractedFeatures, type ExtractionOptions, extractFeatures } from './extract-features.ts';

/** Measures whether another model suits a dataset better than the task's default. */
export interface ModelTrial {
  /** The source of the other model. */
  readonly alternative: string;
  /** Throws a ThawError if a model or the dataset cannot be used. */
  run(world: World, job: NewJob): Promise<TrialResult>;
}

/** A job whose file is about to be written. */
export interface NewJob {
  /** The job with its task's default model. */
  readonly guessed: GuessedJob;
  /** The path of the job file, as shown in errors. */
  readonly file: string;
  /** The `--set` arguments of the run. */
  readonly set: readonly string[];
  /** Returns the job file's text for a model. */
  textFor(model: string): string;
}

export interface TrialResult {
  /** What was measured, or why nothing was, as a clause. */
  readonly finding: string;
  readonly isBetter: boolean;
  /** Input settings that the chosen model needs for this dataset. */
  readonly input?: GuessedJob['input'];
}

/** The folds have no sample that one of `models` was trained on. */
export function foldsOfJob(
  world: World,
  parsed: ParsedJob,
  options: FoldOptions,
  models: readonly JobSpec['model'][] = [],
): Promise<SelectionFolds> {
  const { cwd, cacheDirectory, s3 } = world;
  const baseDirectory = path.dirname(path.resolve(cwd, parsed.fileName));
  const spec = dataSpecOf(parsed.job.spec);
  const assignFolds = async (): Promise<SelectionFolds> => {
    const { listed, identify } = await findSamples(spec, {
      baseDirectory,
      cacheDirectory,
      s3,
      fetching: downloadReporter(world),
    });
    const identified = await identify();
    const wereSeenBy = async (some: typeof models) =>
      seenIn(identified, { ...spec, seen: await seenBy(some, baseDirectory) });
    const splitting = {
      ...spec,
      duplicates: duplicatesIn(identified, spec),
      contradicted: contradictedIn(identified, spec),
      wasSeen: await wereSeenBy([parsed.job.spec.model]),
    };
    return selectionFolds(listed, splitting, { ...options, wasSeen: await wereSeenBy(models) });
  };
  return withJobLocation(parsed, assignFolds, locateDataField);
}

export type TrialOptions = Omit<ExtractionOptions, 'progress'>;

/** Extracts the features of the samples in the folds. `source` names the model in the progress line. */
export async function trialFeatures(
  world: World,
  source: string,
  prepared: PreparedJob,
  options: TrialOptions,
): Promise<ExtractedFeatures> {
  await ensureEngine(prepared.job.trainers, world.env);
  options.ending.throwIfAborted();
  const line = progressLine(world.stderr, systemClock);
  const progress = (done: number, total: number): void => line.show(`${source}:`, done, total);
  return extractFeatures(world, prepared, { ...options, progress }).finally(() => line.clear());
}
