// Kueue quota of a job that may have preprocessing pods (ADR 22). Its main Workload, which includes the trainers, is
// created only when they are due. Until then, a preparation Workload covers the broker and the coordinator. The
// preprocessing pods have their own Workloads, without which the job continues. An admitted one cannot grow, so another
// requests the pods that it did not get. Quota is released only when no pod uses it.

import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { PreprocessingStatus__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingStatus.ts';
import { type Facts, hasNoPods, type PreprocessingWorkloadFacts, podsOf } from './facts.ts';
import { holdsTrainers, mayPreprocess, preprocessorQuota } from './preprocessing.ts';
import type { QuotaStep } from './queue-quota.ts';

export type EarlyStep =
  /** Creates the preparation Workload. */
  | { readonly kind: 'prepare' }
  /** Creates a Workload for this many more preprocessing pods. */
  | { readonly kind: 'preprocess'; readonly wanted: PreprocessingStatus__Output };

/**
 * How long the broker and the coordinator keep running while the main Workload waits. Their quota may be what it lacks,
 * and the coordinators of many waiting jobs could leave no quota for any trainer.
 */
export const handoverSecondsMax = 60;
/** The same limit while the preprocessing pods are stalled, and may still get nodes. */
const stalledSecondsMax = 1800;

/** Whether the job's first Workload is the preparation. A job that is past preprocessing queues like any other. */
export function queuesWithoutTrainers(job: FineTuneJob): boolean {
  const isPast = conditionOf(job, 'Preprocessing')?.status === 'False' || (job.status?.progress?.step ?? 0) > 0;
  return mayPreprocess(job) && !isPast;
}

/** Whether the broker and the coordinator may run on the preparation's quota. No trainer may run then. */
export function runsOnPreparation({ job, queue, now }: Facts): boolean {
  if (!queue?.name || queue.preparation?.state !== 'admitted') return false;
  const { workload } = queue;
  if (workload === null || workload.state === 'reserved') return true;
  if (workload.state !== 'waiting') return false;
  const preprocessing = conditionOf(job, 'Preprocessing');
  if (preprocessing?.status === 'True')
    return preprocessing.reason !== 'LeftToTrainers' || now - (workload.createdAt ?? 0) < stalledSecondsMax * 1000;
  const podsLeftAt = preprocessing ? new Date(preprocessing.lastTransitionTime).getTime() : 0;
  return now - Math.max(workload.createdAt ?? 0, podsLeftAt) < handoverSecondsMax * 1000;
}

export interface Lifecycle {
  readonly isOver: boolean;
  readonly isPaused: boolean;
  /** The value for the PodsReady condition. */
  readonly hasRequiredPods: boolean;
}

/** The next action on the preparation Workload, or `ask` when the main Workload is due. */
export function preparationStep(facts: Facts, lifecycle: Lifecycle): EarlyStep | QuotaStep | 'ask' | null {
  const { isOver, isPaused, hasRequiredPods } = lifecycle;
  const { name: queue = null, workload, preparation } = facts.queue ?? {};
  const isActive = queue !== null && !isOver && !isPaused;
  if (!preparation) {
    return isActive && !workload && hasNoPods(facts) && queuesWithoutTrainers(facts.job) ? { kind: 'prepare' } : null;
  }
  const { name, state, hasStarted } = preparation;
  if (queue === null || workload?.state === 'admitted') return { kind: 'withdraw', name };
  if (isActive && runsOnPreparation(facts)) {
    if (hasStarted !== hasRequiredPods) return { kind: hasStarted ? 'stall' : 'start', name };
    return !workload && areTrainersDue(facts) ? 'ask' : null;
  }
  if (!hasNoPods(facts)) return null;
  if (workload || isOver || state === 'finished') return { kind: 'withdraw', name };
  if (state === 'evicted') return { kind: 'giveBack', name };
  // A Workload that an administrator has deactivated stays, so that the job does not return to the queue.
  const isStale = isPaused || (state === 'waiting' && !preparation.matchesSpec);
  return isStale && preparation.isActive ? { kind: 'withdraw', name } : null;
}

function areTrainersDue(facts: Facts): boolean {
  const { reported, isReachable } = facts.coordinator;
  return isReachable && reported?.state !== 'Suspended' && !holdsTrainers(facts);
}

/** The next action on the Workloads of the preprocessing pods. `pods` is the number that the job wants now. */
export function preprocessingStep(facts: Facts, pods: number): EarlyStep | QuotaStep | null {
  const { name: queue = null, preprocessing: workloads = [] } = facts.queue ?? {};
  const deployment = facts.deployments.get('preprocessor');
  const inUse = Math.max(deployment?.replicas ?? 0, facts.pods.filter(({ role }) => role === 'preprocessor').length);
  const running = podsOf(facts, 'preprocessor').filter(({ isRunning }) => isRunning).length;
  const quota = preprocessorQuota(facts);
  // The newest goes first, because the first one determines the pods' flavor.
  for (const [index, workload] of [...workloads.entries()].reverse()) {
    const isUnneeded = pods === 0 || (index > 0 && workloads[0]?.state !== 'admitted');
    if (queue === null || (isUnneeded && inUse === 0)) return { kind: 'withdraw', name: workload.name };
    // The pods work independently, so one is enough.
    const isStarted = running > quota - workload.pods;
    const kind = actionFor(facts, workload, { isEmpty: inUse <= quota, isStarted });
    if (kind) return { kind, name: workload.name };
  }
  const reported = facts.coordinator.reported?.preprocessing;
  // An existing Deployment shows that the API server accepts the pod template.
  if (queue === null || !reported || !deployment || pods <= quota || inUse > quota) return null;
  const canGrow = workloads.every(({ state, hasStarted }) => state === 'admitted' && hasStarted);
  return canGrow ? { kind: 'preprocess', wanted: { ...reported, podsWanted: pods - quota } } : null;
}

/** `isEmpty` means that the usable quota covers all pods. A deactivated Workload stays, so that it is not created again. */
function actionFor(
  { queue }: Facts,
  { state, isActive, isElsewhere, hasStarted, createdAt = 0 }: PreprocessingWorkloadFacts,
  { isEmpty, isStarted }: { readonly isEmpty: boolean; readonly isStarted: boolean },
) {
  if (state === 'evicted' || state === 'finished') {
    if (!isEmpty) return null;
    // A later Workload may have taken over a part of its request.
    const isReplaced = state === 'finished' || (isActive && (queue?.preprocessing?.length ?? 0) > 1);
    return isReplaced ? 'withdraw' : 'giveBack';
  }
  if (isElsewhere) return isActive ? 'decline' : null;
  // An older Workload would come before the trainers in the queue, and could preempt them.
  if (state === 'waiting') return isActive && createdAt < (queue?.workload?.createdAt ?? 0) ? 'withdraw' : null;
  return state === 'admitted' && !hasStarted && isStarted ? 'start' : null;
}
