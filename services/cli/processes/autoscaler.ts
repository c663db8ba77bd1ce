// Implements trainers.autoscale in the launcher by requesting the trainer count that the coordinator advises.

import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';

export interface AutoscaleOptions {
  /** Whether autoscaling is enabled during a stage. */
  readonly isAutoscaled: (stage: number) => boolean;
  /** The trainer count to restore when autoscaling is disabled. */
  readonly usual: number;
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
  { isAutoscaled, usual }: AutoscaleOptions,
): (status: AdvisedStatus) => void {
  let pendingCount = 0;
  let wasFollowed = false;
  return ({ advice, progress, trainersAsked }) => {
    if (trainersAsked === pendingCount) pendingCount = 0;
    const isFollowed = isAutoscaled(progress?.stage ?? 0);
    const targetCount = isFollowed ? advice?.trainers : wasFollowed ? usual : undefined;
    // Once the count is restored and no request is pending, only `thaw scale` changes it.
    wasFollowed = isFollowed || (wasFollowed && (trainersAsked !== usual || pendingCount !== 0));
    if (targetCount === undefined || targetCount === trainersAsked || targetCount === pendingCount) return;
    pendingCount = targetCount;
    scale(pendingCount);
  };
}
