// The interface of a trial, which measures whether another model suits a dataset better than the task's default.

import type { GuessedJob } from '@thaw/datasets/guessing/guess-job.ts';
import type { World } from '@thaw/terminal/command/world.ts';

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
