// Counts the forward passes that test-time augmentation needs. Pure.

import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import { viewCount } from '@thaw/common/modalities/test-views.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';

/**
 * Total views over all samples; 0 without test views. Includes the validation set if a temperature or thresholds are
 * fitted on it.
 */
export function totalTestViews({ task, data, output }: ResolvedJob, samples: JobPlan['samples']): number {
  if (!data.testViews) return 0;
  const isFitted = output.calibrate !== 'none' || objectiveOf(task).evaluation.thresholds !== undefined;
  return viewCount(data.testViews) * (samples.test + (isFitted ? samples.validation : 0));
}
