// A sweep trial pauses to be compared with other trials. An annotation sets the pause point, where the coordinator
// suspends the job. Its pods are removed until the annotation moves to a later epoch or is deleted.

import { type FineTuneJobStatus, pauseOf } from '@thaw/cluster/fine-tune-job.ts';
import type { Facts } from './facts.ts';

/** The job's score at its pause point, or undefined before it gets there. */
export function pausedOf({ job, coordinator }: Pick<Facts, 'job' | 'coordinator'>): FineTuneJobStatus['paused'] {
  const at = pauseOf(job);
  if (at === null) return undefined;
  const { standing } = coordinator.reported ?? {};
  if (!standing) return job.status?.paused?.at === at ? job.status.paused : undefined;
  const { epochs, value, loss, hasValue, isTrained } = standing;
  return { at, isTrained, ...(hasValue && { epochs, value, loss }) };
}

/** Whether the job must have no pods because it is suspended or paused by its sweep. */
export function isKeptPaused(facts: Pick<Facts, 'job' | 'coordinator'>): boolean {
  return facts.job.spec.suspend || pausedOf(facts) !== undefined;
}
