// Implements trainers.autoscale in the launcher by requesting the trainer count that the coordinator advises.

import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';

export interface AutoscaleOptions {
  /** Whether autoscaling is enabled during a stage. */
  readonly isAutoscaled: (stage: number) => boolean;
  /** The trainer count to restore when autoscaling is disabled. */
  readonly usual: number;
  /** Whether `thaw scale` ends the autoscaling, because the job has not asked for it. */
  readonly yieldsToUser?: boolean;
}

interface AdvisedStatus extends Pick<JobStatus__Output, 'advice' | 'trainersAsked'> {
  readonly progress: Pick<JobProgress__Output, 'stage'> | null;
}

/**
 * Returns a status handler that follows the advice. The coordinator may be busy, so `scale` is not called again for a
 * count that is still pending.
 */
export function createAutoscaler(
  scale: (replicas: number) => void,
  { isAutoscaled, usual, yieldsToUser }: AutoscaleOptions,
): (status: AdvisedStatus) => void {
  let pendingCount = 0;
  let wasFollowed = false;
  let hasYielded = false;
  /** The counts that a status can show unless the user has scaled the job. */
  let expected: number[] = [];
  return ({ advice, progress, trainersAsked }) => {
    hasYielded ||= Boolean(yieldsToUser) && expected.length > 0 && !expected.includes(trainersAsked);
    if (hasYielded) return;
    if (trainersAsked === pendingCount) pendingCount = 0;
    if (pendingCount === 0) expected = [trainersAsked];
    const isFollowed = isAutoscaled(progress?.stage ?? 0);
    const targetCount = isFollowed ? advice?.trainers : wasFollowed ? usual : undefined;
    // Once the count is restored and no request is pending, only `thaw scale` changes it.
    wasFollowed = isFollowed || (wasFollowed && (trainersAsked !== usual || pendingCount !== 0));
    if (targetCount === undefined || targetCount === trainersAsked || targetCount === pendingCount) return;
    pendingCount = targetCount;
    expected.push(pendingCount);
    scale(pendingCount);
  };
}
