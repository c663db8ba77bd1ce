// Reports that a job is waiting for its bucket, in its status and to the user. A wait affects no decision, and is never
// stored.

import { bucketWaitReason } from '@thaw/results/describe-phase.ts';
import { isTerminal, type JobState } from '../core/state/state.ts';
import type { Heartbeats } from './heartbeats.ts';
import type { CoordinatorPorts } from './ports.ts';

export interface BucketWait {
  /** Logs the start and the end of a wait. */
  observe(state: JobState): void;
  /** The fields that replace those of the job's status; null if the job is not waiting. */
  status(state: JobState): ReturnType<typeof bucketWaitStatus> | null;
}

export function createBucketWait(
  heartbeats: Pick<Heartbeats, 'of'>,
  { log, warn, ownRequests }: Pick<CoordinatorPorts, 'log' | 'warn' | 'ownRequests'>,
): BucketWait {
  let wasWaiting = false;
  const status: BucketWait['status'] = (state) => {
    if (isTerminal(state) || state.phase === 'Suspended') return null;
    const ofTrainers = state.members.map(({ incarnation }) => heartbeats.of(incarnation)?.bucketProblem);
    const problem = ownRequests?.problem ?? ofTrainers.find(Boolean);
    return problem ? bucketWaitStatus(problem) : null;
  };
  return {
    status,
    observe(state) {
      const wait = status(state);
      if (wait && !wasWaiting) {
        log.warn(wait.message);
        warn?.(wait.message);
      }
      if (!wait && wasWaiting) log.info('no longer waiting for the bucket');
      wasWaiting = wait !== null;
    },
  };
}

export function bucketWaitStatus(problem: string): { readonly reason: string; readonly message: string } {
  return { reason: bucketWaitReason, message: `waiting for the bucket: ${problem}` };
}
