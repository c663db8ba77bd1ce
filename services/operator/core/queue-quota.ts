// Adjusts a job's Kueue quota to its number of trainers. An admitted Workload cannot grow, so more trainers are
// requested in extra Workloads, called additions. The job keeps training whether or not they are admitted. Quota is
// released only when no pod uses it. All trainers share one pod template, but Kueue can assign an addition to another
// flavor unless the flavors differ in a label. Such an unusable addition is deactivated.

import { type AdditionFacts, type Facts, podsOf, type WorkloadFacts } from './facts.ts';
import { isKeptPaused } from './pausing.ts';

export type QuotaStep =
  /** Creates an addition for this many trainers. */
  | { readonly kind: 'add'; readonly trainers: number }
  /** Reduces a Workload's quota to this many trainers. */
  | { readonly kind: 'shrink'; readonly name: string; readonly trainers: number }
  /**
   * Acts on the named Workload: `start` and `stall` set and clear PodsReady, `giveBack` requeues, `withdraw` deletes and
   * `decline` deactivates.
   */
  | { readonly kind: 'start' | 'stall' | 'giveBack' | 'withdraw' | 'decline'; readonly name: string };

/** The next step toward quota for the requested trainers. `needed` is the number that should be running now. */
export function quotaStep(facts: Facts, isOver: boolean, needed: number): QuotaStep | null {
  const { name, workload, additions = [] } = facts.queue ?? {};
  const inUse = Math.max(podsOf(facts, 'trainer').length, facts.deployments.get('trainer')?.replicas ?? 0);
  if (name === null || workload?.state !== 'admitted' || isOver || isKeptPaused(facts)) {
    // A readmitted job requests all its trainers in one Workload.
    const spare = additions.find(({ state }) => name === null || inUse === 0 || !mayHavePods(state));
    return spare ? { kind: 'withdraw', name: spare.name } : null;
  }
  // Running is enough: a new trainer can take long to compute features, and Kueue may block admissions until PodsReady.
  const areRunning = podsOf(facts, 'trainer').filter(({ isRunning }) => isRunning).length >= needed;
  for (const addition of additions) {
    const kind = actionFor(addition, { isEmpty: inUse <= trainerQuota(facts), areRunning });
    if (kind) return { kind, name: addition.name };
  }
  return workload.canGrow ? resizing(facts, workload, inUse) : null;
}

/** Number of trainers that the job's Workloads have quota for. */
export function trainerQuota({ queue }: Facts): number {
  return sumOf(queue?.workload ? [queue.workload, ...queue.additions.filter(isUsable)] : []);
}

/** Explains why the job has quota for fewer trainers than requested, with a remedy if waiting will not help. */
export function quotaShortfallText({ job, queue }: Facts): string {
  const pending = queue?.additions.find((addition) => !isUsable(addition));
  const remedy = `to queue for ${job.spec.trainers.replicas} trainers, suspend and resume the job`;
  if (!queue?.workload?.canGrow) return remedy;
  if (!pending) return 'requesting more';
  if (!pending.isActive || pending.isElsewhere) {
    return `the request for more (Workload ${pending.name}) was deactivated or got quota only on other nodes; ${remedy}`;
  }
  return `request for ${pending.trainers} more: ${pending.problem.message}`;
}

/** The action that Kueue expects for an addition. `isEmpty` means that the usable quota covers all pods. */
function actionFor(addition: AdditionFacts, { isEmpty, areRunning }: { isEmpty: boolean; areRunning: boolean }) {
  const { state, isActive, isElsewhere, hasStarted } = addition;
  if (state === 'finished') return 'withdraw';
  if (state === 'evicted') return isEmpty ? 'giveBack' : null;
  // A deleted addition would be recreated immediately and get the same flavor.
  if (isElsewhere) return isActive ? 'decline' : null;
  return state === 'admitted' && !hasStarted && areRunning ? 'start' : null;
}

/** Grows or shrinks the quota. The newest request is removed first, so older ones keep their position in the queue. */
function resizing(facts: Facts, workload: WorkloadFacts, inUse: number): QuotaStep | null {
  const additions = facts.queue?.additions ?? [];
  const { replicas } = facts.job.spec.trainers;
  const missing = replicas - sumOf([workload, ...additions]);
  // An addition that is admitted while the coordinator prepares the job would time out without pods.
  const isTraining = workload.hasStarted && (facts.coordinator.reported?.trainersReady ?? 0) > 0;
  if (missing > 0) return isTraining ? { kind: 'add', trainers: missing } : null;
  if (missing === 0) return null;
  const pending = additions.findLast(({ state }) => !mayHavePods(state));
  if (pending) return { kind: 'withdraw', name: pending.name };
  const spare = trainerQuota(facts) - Math.max(replicas, inUse);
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
