// Determines whether and how a job has ended, from its coordinator's status or because it can never start. A single pod
// failure does not end a job, and an outcome is final.

import { terminalCondition, type WithConditions } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { errorCatalogue, errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { awaitsOthers, isFatalForCoordinator, podLimits } from '@thaw/common/failures/policy.ts';
import { activeSeconds } from './active-time.ts';
import { type Facts, type PodFacts, podsOf } from './facts.ts';
import { isOverdue } from './overdue.ts';

export interface Outcome {
  readonly type: 'Complete' | 'Failed';
  readonly reason: string;
  readonly message: string;
}

export function outcomeOf(facts: Facts): Outcome | null {
  return (
    recordedOutcome(facts) ??
    reportedOutcome(facts) ??
    refused(facts) ??
    trainersLost(facts) ??
    deadlineExceeded(facts) ??
    cancelled(facts)
  );
}

/** The outcome recorded in the job's status. */
export function recordedOutcome({ job }: { readonly job: WithConditions }): Outcome | null {
  const end = terminalCondition(job);
  return end ? { type: end.type as Outcome['type'], reason: end.reason, message: end.message } : null;
}

function reportedOutcome({ coordinator }: Facts): Outcome | null {
  const { state = '', reason = '', message = '' } = coordinator.reported ?? {};
  if (state === 'Succeeded') return { type: 'Complete', reason: 'Trained', message: 'the model is trained and tested' };
  if (state === 'Cancelled') return { type: 'Failed', reason: 'Cancelled', message };
  return state === 'Failed' ? { type: 'Failed', reason, message } : null;
}

/** Fails a job whose coordinator exited with a permanent error, such as an invalid job or a missing source. */
function refused(facts: Facts): Outcome | null {
  if (facts.coordinator.isReachable) return null;
  const problem = podsOf(facts, 'coordinator').find((pod) => !pod.isRunning && hasPermanentError(pod))?.problem;
  return problem ? { type: 'Failed', ...problem } : null;
}

function hasPermanentError({ problem }: PodFacts): boolean {
  if (!problem || !Object.hasOwn(errorCatalogue, problem.reason)) return false;
  return isFatalForCoordinator(errorCodeOf(problem.reason));
}

function trainersLost(facts: Facts): Outcome | null {
  const trainers = podsOf(facts, 'trainer');
  if (trainers.some(({ isReady }) => isReady) || (facts.coordinator.reported?.trainersReady ?? 0) > 0) return null;
  const crashLooping = trainers.find(
    ({ restarts, exitedSoonAfterStart, problem }) =>
      restarts >= podLimits.restarts && exitedSoonAfterStart && problem !== null && !awaitsOthers(problem.reason),
  );
  if (!crashLooping?.problem) return repeatedlyEvicted(facts);
  // The cause may be the node, and a trainer on another one is not ready while it loads.
  if (trainers.some(({ node, isRunning, problem }) => node !== crashLooping.node && isRunning && !problem)) return null;
  const { reason, message } = crashLooping.problem;
  return {
    type: 'Failed',
    reason,
    message: `${crashLooping.name} was started ${crashLooping.restarts + 1} times: ${message}`,
  };
}

/** Fails a job whose trainers are repeatedly evicted for exceeding a limit. Node-pressure evictions do not count. */
function repeatedlyEvicted({ gone }: Facts): Outcome | null {
  const last = gone.filter(({ role }) => role === 'trainer').slice(0, podLimits.restarts + 1);
  const [newest] = last;
  const isStreak =
    last.length > podLimits.restarts &&
    last.every(({ isOverLimit, exitedSoonAfterStart }) => isOverLimit && exitedSoonAfterStart);
  if (!newest || !isStreak) return null;
  const { reason, message } = newest.problem;
  return { type: 'Failed', reason, message: `${last.length} trainers in a row were evicted: ${message}` };
}

function deadlineExceeded({ job, now }: Facts): Outcome | null {
  const { activeDeadlineSeconds } = job.spec;
  if (activeDeadlineSeconds === undefined || activeSeconds(job.status, now) < activeDeadlineSeconds) return null;
  const message = `the job exceeded activeDeadlineSeconds (${activeDeadlineSeconds})`;
  return { type: 'Failed', reason: 'DeadlineExceeded', message };
}

/**
 * The outcome of a cancelled job. A running coordinator reports the cancellation itself, unless it times out, for
 * example because its broker's node is lost.
 */
function cancelled(facts: Facts): Outcome | null {
  const { job, deployments } = facts;
  const message = job.metadata.annotations?.[annotations.cancelled];
  if (message === undefined) return null;
  if ((deployments.get('coordinator')?.replicas ?? 0) > 0 && !isOverdue(facts, 'Running', 'Cancelling')) return null;
  return { type: 'Failed', reason: 'Cancelled', message: message || 'cancelled by the user' };
}
