// The room of a job in Kueue follows its number of trainers. An admitted Workload cannot grow, so more trainers are asked
// for in further Workloads, called additions. The job trains whatever becomes of these. Room is given back only when no
// pod is left in it.
// Nothing makes Kueue choose the same flavor again where flavors do not differ in a label, and all trainers have one
// pod template. So an addition whose room they cannot use is deactivated.

import { type AdditionFacts, type Facts, podsOf, type WorkloadFacts } from './facts.ts';
import { isHeld } from './pausing.ts';

export type RoomStep =
  /** Makes an addition for this many trainers. */
  | { readonly kind: 'add'; readonly trainers: number }
  /** Lets a Workload keep room for this many trainers only. */
  | { readonly kind: 'shrink'; readonly name: string; readonly trainers: number }
  /** Says that the trainers of an addition run, requeues it, removes it, or deactivates it. */
  | { readonly kind: 'start' | 'giveBack' | 'withdraw' | 'decline'; readonly name: string };

/** The next step towards room for as many trainers as the job asks for. `needed`: how many should work now. */
export function roomStep(facts: Facts, isOver: boolean, needed: number): RoomStep | null {
  const { name, workload, additions = [] } = facts.queue ?? {};
  const inUse = Math.max(podsOf(facts, 'trainer').length, facts.deployments.get('trainer')?.replicas ?? 0);
  if (name === null || workload?.state !== 'admitted' || isOver || isHeld(facts)) {
    // A job that is let in again asks for all its trainers at once.
    const spare = additions.find(({ state }) => name === null || inUse === 0 || !mayHavePods(state));
    return spare ? { kind: 'withdraw', name: spare.name } : null;
  }
  // A new trainer may wait long for its features, and Kueue may admit nobody else until it hears of the start.
  const areRunning = podsOf(facts, 'trainer').filter(({ isRunning }) => isRunning).length >= needed;
  for (const addition of additions) {
    const kind = answerTo(addition, { isEmpty: inUse <= roomOf(facts), areRunning });
    if (kind) return { kind, name: addition.name };
  }
  return workload.canGrow ? resizing(facts, workload, inUse) : null;
}

/** Number of trainers that the job's Workloads have room for. */
export function roomOf({ queue }: Facts): number {
  return sumOf(queue?.workload ? [queue.workload, ...queue.additions.filter(isUsable)] : []);
}

/** Why the job has room for fewer trainers than it asks for, and what helps if waiting does not. */
export function whyNoMoreRoom({ job, queue }: Facts): string {
  const open = queue?.additions.find((addition) => !isUsable(addition));
  const remedy = `to queue for ${job.spec.trainers.replicas}, suspend the job and resume it`;
  if (!queue?.workload?.canGrow) return remedy;
  if (!open) return 'more are asked for';
  if (!open.isActive || open.isElsewhere) {
    return `the request for more (Workload ${open.name}) was stopped, or found room only on other nodes; ${remedy}`;
  }
  return `request for ${open.trainers} more: ${open.problem.message}`;
}

/** What Kueue expects for an addition. `isEmpty`: all pods fit into the room that may be used. */
function answerTo(addition: AdditionFacts, { isEmpty, areRunning }: { isEmpty: boolean; areRunning: boolean }) {
  const { state, isActive, isElsewhere, hasStarted } = addition;
  if (state === 'finished') return 'withdraw';
  if (state === 'evicted') return isEmpty ? 'giveBack' : null;
  // A removed addition would be made again at once, and be given the same room.
  if (isElsewhere) return isActive ? 'decline' : null;
  return state === 'admitted' && !hasStarted && areRunning ? 'start' : null;
}

/** The newest request or room goes first, so that older requests keep their place in the queue. */
function resizing(facts: Facts, workload: WorkloadFacts, inUse: number): RoomStep | null {
  const additions = facts.queue?.additions ?? [];
  const { replicas } = facts.job.spec.trainers;
  const missing = replicas - sumOf([workload, ...additions]);
  // An addition that is admitted while the coordinator prepares the job would time out without pods.
  const isTraining = workload.hasStarted && (facts.coordinator.said?.trainersReady ?? 0) > 0;
  if (missing > 0) return isTraining ? { kind: 'add', trainers: missing } : null;
  if (missing === 0) return null;
  const open = additions.findLast(({ state }) => !mayHavePods(state));
  if (open) return { kind: 'withdraw', name: open.name };
  const spare = roomOf(facts) - Math.max(replicas, inUse);
  if (spare <= 0) return null;
  const { name, trainers } = additions.findLast(isUsable) ?? workload;
  return spare >= trainers ? { kind: 'withdraw', name } : { kind: 'shrink', name, trainers: trainers - spare };
}

function isUsable({ state, isElsewhere }: AdditionFacts): boolean {
  return state === 'admitted' && !isElsewhere;
}

function mayHavePods(state: WorkloadFacts['state']): boolean {
  return state === 'admitted' || state === 'evicted';
}

function sumOf(workloads: readonly { readonly trainers: number }[]): number {
  return workloads.reduce((sum, { trainers }) => sum + trainers, 0);
}
