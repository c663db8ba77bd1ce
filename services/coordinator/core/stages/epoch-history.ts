// Bounds the epoch history in the job state to each stage's newest epochs and its best one. The event log has all
// epochs.

import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { EpochRecord } from '@thaw/tasks/evaluation/measurements.ts';

/** Maximum number of epoch records per stage. */
export const epochRecordsPerStageMax = 30;

/**
 * Maximum number of epoch records in total, at up to 700 bytes each. Every stage retains at least its best and last.
 */
const epochRecordsMax = 450;
const epochRecordsPerStageMin = 2;

/** Drops a stage's oldest epoch records beyond the limit, except that of the epoch numbered `best`. */
export function retainedEpochs(
  epochs: readonly EpochRecord[],
  best: number | undefined,
  { stages }: Pick<JobPlan, 'stages'>,
): readonly EpochRecord[] {
  const share = Math.floor(epochRecordsMax / stages.length);
  const most = Math.min(epochRecordsPerStageMax, Math.max(epochRecordsPerStageMin, share));
  const others = epochs.filter(({ epoch }) => epoch !== best);
  const dropped = new Set(others.slice(0, Math.max(0, epochs.length - most)));
  return dropped.size === 0 ? epochs : epochs.filter((one) => !dropped.has(one));
}
