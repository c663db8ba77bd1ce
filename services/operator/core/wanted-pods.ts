// Computes the desired number of pods per role, and the coordinator request that must precede a change: trainers are
// released and their state is saved before their pods are removed.

import { annotations, type PodRole, type RequiredRole } from '@thaw/cluster/names.ts';
import { type Facts, hasNoPods, hasOtherEngine, podsOf } from './facts.ts';
import { hasUnreportedFault } from './faulty-nodes.ts';
import type { Outcome } from './outcome.ts';
import { isOverdue } from './overdue.ts';
import { holdsTrainers, mayPreprocess, preprocessorQuota, preprocessorsWanted } from './preprocessing.ts';
import { isStopped, trainersAdmitted, trainersNeeded } from './queue.ts';
import { runsOnPreparation } from './queue-preprocessing.ts';

export type CoordinatorRequest =
  | { readonly kind: 'scale'; readonly replicas: number }
  | { readonly kind: 'suspend' }
  | { readonly kind: 'resume' }
  | { readonly kind: 'cancel'; readonly reason: string };

export interface Wanted {
  /** Preprocessing pods are listed only if they have a Deployment. */
  readonly replicas: Readonly<Record<RequiredRole, number>> & { readonly preprocessor?: number };
  /** The request to send to the coordinator before the Deployments are scaled. */
  readonly request: CoordinatorRequest | null;
}

/** Reasons for which a pod has no node. */
const unschedulableReasons: readonly string[] = ['Unschedulable', 'WaitingForQuota'];

/** Seconds that a coordinator stays up after the job ends, so that watchers receive the outcome. */
export const lingerSeconds = 20;

export function wantedPods(facts: Facts, outcome: Outcome | null): Wanted {
  const wanted = requiredPods(facts, outcome);
  if (!facts.deployments.has('preprocessor')) return wanted;
  const preprocessor = outcome || isStopped(facts) ? 0 : Math.min(preprocessorsWanted(facts), preprocessorQuota(facts));
  return { ...wanted, replicas: { ...wanted.replicas, preprocessor } };
}

function requiredPods(facts: Facts, outcome: Outcome | null): Wanted {
  if (outcome) return { replicas: afterEnd(facts), request: null };
  if (waitsForEarlier(facts)) return { replicas: currentReplicas(facts), request: null };
  // The operator cannot reach this coordinator. Terminating trainers trigger a checkpoint themselves.
  if (facts.isForeign && !hasNoPods(facts)) return { replicas: teardownReplicas(facts), request: null };
  const reason = facts.job.metadata.annotations?.[annotations.cancelled];
  if (reason !== undefined && facts.coordinator.isReachable) {
    return { replicas: currentReplicas(facts), request: { kind: 'cancel', reason } };
  }
  return isStopped(facts) ? suspending(facts) : running(facts);
}

/** Pods of a running job. Trainers start only after the coordinator has validated the job and no longer holds them. */
function running(facts: Facts): Wanted {
  const { trainer: now } = currentReplicas(facts);
  const replicas = trainersAsked(facts);
  const wanted = holdsTrainers(facts) || runsOnPreparation(facts) ? 0 : trainersNeeded(facts);
  const { reported, isReachable } = facts.coordinator;
  const pods = (trainer: number) => ({ broker: 1, coordinator: 1, trainer });
  if (!reported || !isReachable) return { replicas: pods(now), request: null };
  if (reported.state === 'Suspended') {
    // The coordinator may hold the trainers once it has resumed.
    return { replicas: pods(mayPreprocess(facts.job) ? now : wanted), request: { kind: 'resume' } };
  }
  if (reported.state === 'Exporting') return { replicas: pods(now), request: null };
  const request: CoordinatorRequest | null = reported.trainersAsked === replicas ? null : { kind: 'scale', replicas };
  // Kubernetes removes pods first that are not ready, which are the released ones.
  const areReleased =
    request === null &&
    reported.trainersReady <= wanted &&
    podsOf(facts, 'trainer').filter(({ isReady }) => isReady).length <= wanted;
  return { replicas: pods(wanted >= now || areReleased ? wanted : now), request };
}

/**
 * Number of trainers to request from the coordinator. It waits for all of them before training, so trainers that cannot
 * start are requested later and join then.
 */
function trainersAsked(facts: Facts): number {
  const replicas = trainersAdmitted(facts);
  if (facts.coordinator.reported?.state !== 'Gathering') return replicas;
  const pods = podsOf(facts, 'trainer');
  const blocked = pods.filter(
    (pod) =>
      (!pod.isRunning && unschedulableReasons.includes(pod.problem?.reason ?? '')) ||
      hasUnreportedFault(pod) ||
      hasOtherEngine(pod),
  );
  const refused = facts.deployments.get('trainer')?.refusal ? Math.max(0, replicas - pods.length) : 0;
  return Math.max(facts.job.spec.trainers.min, replicas - blocked.length - refused);
}

/** Pods of a suspending job. Trainers terminate first, then the coordinator, then the broker. */
function suspending(facts: Facts): Wanted {
  const now = currentReplicas(facts);
  const { reported, isReachable } = facts.coordinator;
  const hasRun = facts.job.status?.startTime !== undefined || (reported?.trainersReady ?? 0) > 0;
  const isStored = now.coordinator === 0 || !hasRun || reported?.state === 'Suspended';
  if (!isStored && !isOverdue(facts, 'Suspended', 'Suspending')) {
    return { replicas: now, request: isReachable ? { kind: 'suspend' } : null };
  }
  return { replicas: teardownReplicas(facts), request: null };
}

/** Whether the job's coordinator may not start yet, because an earlier job of this name can still write into its folder. */
export function waitsForEarlier({ deployments, earlier }: Facts): boolean {
  return earlier.length > 0 && (deployments.get('coordinator')?.replicas ?? 0) === 0;
}

function afterEnd(facts: Facts): Wanted['replicas'] {
  const { job, coordinator, now } = facts;
  const ended = job.status?.completionTime;
  const hasLingered = ended !== undefined && now - new Date(ended).getTime() >= lingerSeconds * 1000;
  if (hasLingered || !coordinator.isReachable) return teardownReplicas(facts);
  return { ...currentReplicas(facts), trainer: 0 };
}

/** Replica counts during shutdown. Trainers and preprocessing pods stop first, then the coordinator, then the broker. */
function teardownReplicas(facts: Facts): Wanted['replicas'] {
  const { coordinator, broker } = currentReplicas(facts);
  const has = (role: PodRole): boolean => facts.pods.some((pod) => pod.role === role);
  if (has('trainer') || has('preprocessor')) return { trainer: 0, coordinator, broker };
  return { trainer: 0, coordinator: 0, broker: has('coordinator') ? broker : 0 };
}

function currentReplicas({ deployments }: Facts): Wanted['replicas'] {
  const of = (role: PodRole): number => deployments.get(role)?.replicas ?? 0;
  return { broker: of('broker'), coordinator: of('coordinator'), trainer: of('trainer') };
}
