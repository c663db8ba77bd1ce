// Counts the forward passes that test-time augmentation needs. Pure.

import { viewCount } from '@thaw/tasks/modalities/test-views.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { tunesThresholds } from '@thaw/tasks/tunes-thresholds.ts';
import type { JobPlan } from './job-plan.ts';
import type { ResolvedJob } from './resolved-job.ts';

/**
 * Total views over all samples; 0 without test views. Includes the validation set if a temperature or thresholds are
 * fitted on it.
 */
export function totalTestViews(job: ResolvedJob, samples: JobPlan['samples']): number {
  if (!job.data.testViews) return 0;
  return (
    viewCount(job.data.testViews) *
    (samples.test + (fitsOnValidation(job, samples.validation) ? samples.validation : 0))
  );
}

/** Whether a temperature or thresholds are fitted on the validation set. */
export function fitsOnValidation({ task, output }: ResolvedJob, validationSamples: number): boolean {
  return output.calibrate !== 'none' || tunesThresholds(objectiveOf(task), validationSamples);
}
