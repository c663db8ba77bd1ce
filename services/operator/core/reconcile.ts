// Reconciles one job: computes the required actions from its observed state. It runs after every change, so failed or
// missed actions are retried. Pure.

import type { FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { type Facts, hasNoPods, podsOf } from './facts.ts';
import { type Relocation, relocationOf } from './faulty-nodes.ts';
import { gpuModelRelocation } from './gpu-model.ts';
import { type Outcome, outcomeOf } from './outcome.ts';
import { areTrainersAccepted, holdsTrainers, preprocessorsWanted } from './preprocessing.ts';
import { isStopped, type QueueStep, queueStep, trainersAdmitted } from './queue.ts';
import { statusOf } from './status.ts';
import { type CoordinatorRequest, type Wanted, waitsForEarlier, wantedPods } from './wanted-pods.ts';

export interface Decision {
  /** True if the job's Deployments, Services and other objects must exist. Existing ones are not updated. */
  readonly needsObjects: boolean;
  /** True if the job's pods are about to start or restart and need a new Secret first. */
  readonly needsCredentials: boolean;
  /**
   * True while pods are being replaced because their credentials do not derive from this operator's master key. A
   * stopped job without pods is left unchanged.
   */
  readonly takesOver: boolean;
  /** True if the namespace's workspace must be created. */
  readonly needsWorkspace: boolean;
  /** True if the Deployment of the preprocessing pods must be created. */
  readonly needsPreprocessors: boolean;
  /** True while the trainers wait for the copies, so that only a dry run can show whether their pods are admitted. */
  readonly checksTrainers: boolean;
  readonly replicas: Wanted['replicas'];
  /** The trainer pods to replace because of their node, and the nodes that new pods may get. */
  readonly relocation: Relocation | null;
  /** The request to send to the coordinator. */
  readonly request: CoordinatorRequest | null;
  /** The next action on the job's Kueue Workloads. */
  readonly queueStep: QueueStep | null;
  /** The autoscaler's new value for `spec.trainers.replicas`, or null for no change. */
  readonly rescale: number | null;
  readonly status: FineTuneJobStatus;
  /** True once all pods are permanently gone, so their supporting objects can be deleted. */
  readonly isDone: boolean;
  /** True when the object has outlived ttlSecondsAfterFinished. */
  readonly isExpired: boolean;
}

export function reconcile(facts: Facts): Decision {
  const outcome = outcomeOf(facts);
  const { replicas, request } = wantedPods(facts, outcome);
  const isDone = outcome !== null && facts.pods.length === 0 && Object.values(replicas).every((count) => count === 0);
  const needsObjects = outcome === null && !isStopped(facts) && !waitsForEarlier(facts);
  return {
    needsObjects,
    needsCredentials: replicas.broker > 0 && (hasNoPods(facts) || facts.deployments.size === 0),
    takesOver: facts.isForeign && outcome === null && (replicas.broker > 0 || !hasNoPods(facts)),
    needsWorkspace: outcome === null && needsWorkspace(facts),
    needsPreprocessors: needsObjects && preprocessorsWanted(facts) > 0 && !facts.deployments.has('preprocessor'),
    checksTrainers: needsObjects && holdsTrainers(facts) && !areTrainersAccepted(facts),
    replicas,
    relocation: replicas.trainer > 0 && !isStopped(facts) ? (gpuModelRelocation(facts) ?? relocationOf(facts)) : null,
    request,
    queueStep: queueStep(facts, outcome),
    rescale: outcome === null && request === null ? advisedReplicas(facts) : null,
    status: statusOf(facts, outcome),
    isDone,
    isExpired: isDone && isTtlExpired(facts, outcome),
  };
}

/**
 * A workspace is large and never deleted, so it is created only for a job that can start. A running broker shows that
 * pods are admitted and scheduled, volumes bind, and the coordinator's image can be pulled.
 */
function needsWorkspace(facts: Facts): boolean {
  if (isStopped(facts) || facts.job.metadata.annotations?.[annotations.cancelled] !== undefined) return false;
  const isAwaited = podsOf(facts, 'coordinator').some(({ awaitsWorkspace }) => awaitsWorkspace);
  return isAwaited && podsOf(facts, 'broker').some(({ isRunning }) => isRunning);
}

/** The recommended replica count of an autoscaling job, once the coordinator has applied the previous count. */
function advisedReplicas(facts: Facts): number | null {
  const { reported, isReachable } = facts.coordinator;
  const { autoscale, replicas } = facts.job.spec.trainers;
  if (autoscale === undefined || isStopped(facts) || !isReachable || !reported?.advice) return null;
  if (holdsTrainers(facts)) return null;
  const workload = facts.queue?.workload;
  const advised =
    workload?.canGrow === false ? Math.min(reported.advice.trainers, workload.trainers) : reported.advice.trainers;
  return reported.trainersAsked === trainersAdmitted(facts) && advised !== replicas ? advised : null;
}

function isTtlExpired({ job, now }: Facts, outcome: Outcome | null): boolean {
  const { ttlSecondsAfterFinished: seconds } = job.spec;
  const ended = job.status?.completionTime;
  if (outcome === null || seconds === undefined || ended === undefined) return false;
  return now - new Date(ended).getTime() >= seconds * 1000;
}
