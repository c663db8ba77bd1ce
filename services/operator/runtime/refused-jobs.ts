// Exponential backoff for jobs whose objects the API server rejects, for example because of a quota. A change to the
// job's spec triggers an immediate retry.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';

/** A job or a sweep. */
type Tried = Pick<FineTuneJob, 'metadata'>;

export interface RefusedJobs {
  /** Whether it is too early to try the job again. */
  isWaiting(job: Tried): boolean;
  /** Records a rejection, which starts or doubles the job's backoff. */
  refused(job: Tried): void;
  /** Resets the backoff after a success or the job's deletion. */
  forget(uid: string): void;
}

interface Refusal {
  readonly generation: number;
  /** The current backoff delay. */
  readonly milliseconds: number;
  /** Monotonic time of the next retry, in milliseconds. */
  readonly until: number;
}

const firstMilliseconds = 2000;
const longestMilliseconds = 60_000;

export function refusedJobs(monotonic: () => number): RefusedJobs {
  const refusals = new Map<string, Refusal>();
  return {
    isWaiting({ metadata: { uid, generation } }) {
      const refusal = refusals.get(uid);
      return refusal !== undefined && refusal.generation === generation && monotonic() < refusal.until;
    },
    refused({ metadata: { uid, generation } }) {
      const before = refusals.get(uid)?.milliseconds ?? firstMilliseconds / 2;
      const milliseconds = Math.min(longestMilliseconds, before * 2);
      refusals.set(uid, { generation, milliseconds, until: monotonic() + milliseconds });
    },
    forget: (uid) => void refusals.delete(uid),
  };
}
