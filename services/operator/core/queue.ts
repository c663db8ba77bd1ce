// Jobs that wait in a queue of Kueue: whether a job may have pods, for how many trainers there is room, and what its
// Workload has to say next. Room is given back only when no pod is left in it.

import type { Facts, Problem } from './facts.ts';
import type { Outcome } from './outcome.ts';
import { isHeld } from './pausing.ts';
import { type RoomStep, roomOf, roomStep } from './queue-room.ts';

/** What is done to the Workload: make it, change it, say that the job trains, requeue it, remove it, or finish it. */
export type WorkloadStep = 'ask' | 'renew' | 'start' | 'giveBack' | 'withdraw' | 'finish';

export type QueueStep = WorkloadStep | RoomStep;

export function queueStep(facts: Facts, outcome: Outcome | null): QueueStep | null {
  return roomStep(facts, outcome !== null, trainersNeeded(facts)) ?? workloadStep(facts, outcome);
}

function workloadStep(facts: Facts, outcome: Outcome | null): WorkloadStep | null {
  const { queue, coordinator } = facts;
  if (queue === null) return null;
  const { name, workload } = queue;
  const isEmpty = hasNoPods(facts);
  if (workload === null) return name !== null && !outcome && !isHeld(facts) && isEmpty ? 'ask' : null;
  if (name === null) return 'withdraw';
  const { state, isActive, isAsAsked, hasStarted } = workload;
  if (state === 'finished') return outcome || !isEmpty ? null : 'withdraw';
  if (state === 'admitted' && !hasStarted && !outcome && (coordinator.said?.trainersReady ?? 0) > 0) return 'start';
  if (!isEmpty) return null;
  if (outcome) return 'finish';
  if (state === 'evicted') return 'giveBack';
  if (isHeld(facts)) return isActive ? 'withdraw' : null;
  return state === 'waiting' && !isAsAsked ? 'renew' : null;
}

/** Whether the job is suspended, pauses, or has not been let in by Kueue. */
export function isStopped(facts: Facts): boolean {
  return isHeld(facts) || notAdmitted(facts) !== null;
}

/** Why Kueue lets the job have no pods; null where it does, or has no say. */
export function notAdmitted(facts: Facts): Problem | null {
  const { job, queue } = facts;
  if (queue === null || queue.name === null) return null;
  if (queue.workload?.state === 'admitted') {
    // A job cannot be scaled below its minimum, so it has to stop to give such room back.
    const evicted = queue.additions.find(({ state }) => state === 'evicted');
    return evicted && roomOf(facts) < job.spec.trainers.min ? evicted.problem : null;
  }
  const message = `the job waits in the queue ${queue.name}`;
  return queue.workload?.problem ?? { reason: 'WaitingForQuota', message };
}

/** Number of trainers that the object asks for, or fewer if Kueue has less room. */
export function trainersAdmitted(facts: Facts): number {
  const { job, queue } = facts;
  const isQueued = queue !== null && queue.name !== null && queue.workload?.state === 'admitted';
  return Math.min(job.spec.trainers.replicas, isQueued ? roomOf(facts) : Number.POSITIVE_INFINITY);
}

export function hasNoPods({ pods, deployments }: Facts): boolean {
  return pods.length === 0 && [...deployments.values()].every(({ replicas }) => replicas === 0);
}

/** Number of trainers that the object asks for, unless there is room or work for fewer. */
export function trainersNeeded(facts: Facts): number {
  return Math.min(trainersAdmitted(facts), facts.coordinator.said?.trainersMax ?? Number.POSITIVE_INFINITY);
}
