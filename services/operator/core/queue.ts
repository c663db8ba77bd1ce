// Kueue integration: whether a job is admitted, how many trainers its quota covers, and the next update of its
// Workload. Quota is released only when no pod uses it.

import type { PodRole } from '@thaw/cluster/names.ts';
import { type Facts, hasNoPods, type Problem, podsOf } from './facts.ts';
import type { Outcome } from './outcome.ts';
import { isKeptPaused } from './pausing.ts';
import { preprocessorsWanted } from './preprocessing.ts';
import { type EarlyStep, preparationStep, preprocessingStep, runsOnPreparation } from './queue-preprocessing.ts';
import { type QuotaStep, quotaStep, trainerQuota } from './queue-quota.ts';

/**
 * An action on the Workload: `ask` creates it, `renew` updates its spec, `start` and `stall` set and clear PodsReady,
 * `giveBack` releases its quota after an eviction, `withdraw` deletes it, and `finish` marks it Finished.
 */
export type WorkloadStep = 'ask' | 'renew' | 'start' | 'stall' | 'giveBack' | 'withdraw' | 'finish';

export type QueueStep = WorkloadStep | QuotaStep | EarlyStep;

export function queueStep(facts: Facts, outcome: Outcome | null): QueueStep | null {
  const isOver = outcome !== null;
  const lifecycle = { isOver, isPaused: isKeptPaused(facts), hasRequiredPods: hasRequiredPods(facts) };
  return (
    preparationStep(facts, lifecycle) ??
    preprocessingStep(facts, isOver || isStopped(facts) ? 0 : preprocessorsWanted(facts)) ??
    quotaStep(facts, isOver, trainersNeeded(facts)) ??
    workloadStep(facts, outcome)
  );
}

function workloadStep(facts: Facts, outcome: Outcome | null): WorkloadStep | null {
  const { queue } = facts;
  if (queue === null) return null;
  const { name, workload, preparation } = queue;
  const isEmpty = hasNoPods(facts);
  if (workload === null) {
    return name !== null && !outcome && !isKeptPaused(facts) && isEmpty && !preparation ? 'ask' : null;
  }
  if (name === null) return 'withdraw';
  const { state, isActive, matchesSpec, hasStarted } = workload;
  if (state === 'finished') return outcome || !isEmpty ? null : 'withdraw';
  const shouldRun = !outcome && !isStopped(facts) && state === 'admitted';
  if (shouldRun && hasStarted !== hasRequiredPods(facts)) return hasStarted ? 'stall' : 'start';
  if (!isEmpty) return null;
  if (outcome) return 'finish';
  // Kueue would admit it again at once, and it cannot be changed while it has quota.
  if (state === 'evicted') return workload.allowsOtherGpus && isActive ? 'withdraw' : 'giveBack';
  if (isKeptPaused(facts)) return isActive ? 'withdraw' : null;
  return state === 'waiting' && !matchesSpec ? 'renew' : null;
}

/**
 * The value of PodsReady. Kueue evicts a job for which it stays false, so it must not wait for downloads or data
 * preparation, which can take hours. Trainers are created only after those; it is false again until enough of them run,
 * so that a job whose trainers cannot be scheduled still loses its quota.
 */
function hasRequiredPods(facts: Facts): boolean {
  if (facts.coordinator.waitsFor?.reason === 'NotUploaded') return false;
  const running = (role: PodRole): number => podsOf(facts, role).filter(({ isRunning }) => isRunning).length;
  const trainers = Math.min(facts.job.spec.trainers.min, facts.deployments.get('trainer')?.replicas ?? 0);
  return running('broker') > 0 && running('coordinator') > 0 && running('trainer') >= trainers;
}

/** Whether the job is suspended, paused or not admitted by Kueue. */
export function isStopped(facts: Facts): boolean {
  return isKeptPaused(facts) || notAdmitted(facts) !== null;
}

/** Why Kueue has not admitted the job. Null if the job is admitted or not managed by Kueue. */
export function notAdmitted(facts: Facts): Problem | null {
  const { job, queue } = facts;
  if (queue === null || queue.name === null || runsOnPreparation(facts)) return null;
  if (queue.workload?.state === 'admitted') {
    // A job cannot scale below its minimum, so it must stop to release this quota.
    const evicted = queue.additions.find(({ state }) => state === 'evicted');
    return evicted && trainerQuota(facts) < job.spec.trainers.min ? evicted.problem : null;
  }
  const message = `the job is waiting in the queue ${queue.name}`;
  return (queue.workload ?? queue.preparation)?.problem ?? { reason: 'WaitingForQuota', message };
}

/** The requested number of trainers, capped by the Kueue quota. */
export function trainersAdmitted(facts: Facts): number {
  const { job, queue } = facts;
  const isQueued = queue !== null && queue.name !== null && queue.workload?.state === 'admitted';
  return Math.min(job.spec.trainers.replicas, isQueued ? trainerQuota(facts) : Number.POSITIVE_INFINITY);
}

/** The requested number of trainers, capped by the quota and by how many the job can use. */
export function trainersNeeded(facts: Facts): number {
  return Math.min(trainersAdmitted(facts), facts.coordinator.reported?.trainersMax ?? Number.POSITIVE_INFINITY);
}
