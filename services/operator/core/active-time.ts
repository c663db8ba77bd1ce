// Counts how long a job has run, without suspensions, for activeDeadlineSeconds.

import type { FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';

type Active = Pick<FineTuneJobStatus, 'activeSeconds' | 'activeSince'>;

export function activeSeconds(status: Active | undefined, now: number): number {
  const { activeSeconds: before = 0, activeSince } = status ?? {};
  return before + (activeSince === undefined ? 0 : Math.max(0, (now - new Date(activeSince).getTime()) / 1000));
}

/** The active time to store in the job's status after this reconciliation. */
export function activeTime(status: Active | undefined, isActive: boolean, now: number): Active {
  if (isActive) {
    const since = status?.activeSince ?? new Date(now).toISOString();
    return { activeSince: since, ...(status?.activeSeconds && { activeSeconds: status.activeSeconds }) };
  }
  const seconds = Math.round(activeSeconds(status, now));
  return seconds > 0 ? { activeSeconds: seconds } : {};
}
