// Kueue quota of a job that may have preprocessing pods (ADR 22). Its main Workload, which includes the trainers, is
// created only when they are due. Until then, a preparation Workload covers the broker and the coordinator. The
// preprocessing pods have a third Workload, without which the job continues. Quota is released only when no pod uses it.

import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { PreprocessingStatus__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingStatus.ts';
import { type Facts, hasNoPods, podsOf } from './facts.ts';
import { holdsTrainers, mayPreprocess } from './preprocessing.ts';
import type { QuotaStep } from './queue-quota.ts';

export type EarlyStep =
  /** Creates the preparation Workload. */
  | { readonly kind: 'prepare' }
  /** Creates the Workload of the preprocessing pods. */
  | { readonly kind: 'preprocess'; readonly wanted: PreprocessingStatus__Output };

/**
 * How long the broker and the coordinator keep running while the main Workload waits. Their quota may be what it lacks,
 * and the coordinators of many waiting jobs could leave no quota for any trainer.
 */
export const handoverSecondsMax = 60;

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
  if (preprocessing?.status === 'True') return true;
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

/** The next action on the Workload of the preprocessing pods. `pods` is the number that the job wants now. */
export function preprocessingStep(facts: Facts, pods: number): EarlyStep | QuotaStep | null {
  const { name: queue = null, preprocessing: workload } = facts.queue ?? {};
  const deployment = facts.deployments.get('preprocessor');
  const isEmpty = !deployment?.replicas && !facts.pods.some(({ role }) => role === 'preprocessor');
  if (!workload) {
    const reported = facts.coordinator.reported?.preprocessing;
    const wanted = reported && { ...reported, podsWanted: pods };
    // An existing Deployment shows that the API server accepts the pod template.
    return queue !== null && pods > 0 && wanted && deployment && isEmpty ? { kind: 'preprocess', wanted } : null;
  }
  const { name, state, hasStarted } = workload;
  if (queue === null || (isEmpty && (pods === 0 || state === 'finished'))) return { kind: 'withdraw', name };
  if (state === 'evicted') return isEmpty ? { kind: 'giveBack', name } : null;
  // The pods work independently, so one is enough.
  const isRunning = podsOf(facts, 'preprocessor').some((pod) => pod.isRunning);
  return state === 'admitted' && !hasStarted && isRunning ? { kind: 'start', name } : null;
}
