// Computes the status conditions of a FineTuneJob, which `kubectl wait` and `kubectl describe` use. Each has a reason
// and a message.

import {
  type Condition,
  type Conditioned,
  type ConditionType,
  conditionOf,
} from '@thaw/common/cluster/fine-tune-job.ts';
import { annotations, type PodRole } from '@thaw/common/cluster/names.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { type Facts, isKnownToRun, isNews, missedPod, type Problem, podsOf, trainersAtWork } from './facts.ts';
import type { Outcome } from './outcome.ts';
import { storingSecondsMax } from './overdue.ts';
import { isHeld } from './pausing.ts';
import { hasNoPods, isStopped, notAdmitted, trainersAdmitted, trainersNeeded } from './queue.ts';
import { whyNoMoreRoom } from './queue-room.ts';
import { waitsForEarlier } from './wanted-pods.ts';

export type Stated = Pick<Condition, 'status' | 'reason' | 'message'>;

/** Coordinator states in which the job is training, evaluating or exporting. */
const workingStates: readonly string[] = ['Training', 'Evaluating', 'Storing', 'Exporting'];

export function conditionsOf(facts: Facts, outcome: Outcome | null): readonly Condition[] {
  const stated: Partial<Record<ConditionType, Stated>> = {
    Running: running(facts, outcome),
    Suspended: suspended(facts, outcome),
    Resizing: resizing(facts, outcome),
    Degraded: degraded(facts, outcome),
    ...(outcome && { [outcome.type]: { status: 'True', reason: outcome.reason, message: outcome.message } }),
  };
  return dated(facts.job, stated, facts.now);
}

/** Adds lastTransitionTime and observedGeneration to conditions. */
export function dated(
  object: Conditioned,
  stated: Partial<Record<ConditionType, Stated>>,
  now: number,
): readonly Condition[] {
  return Object.entries(stated).map(([type, condition]) =>
    datedOne(object, type as ConditionType, { ...condition, now }),
  );
}

/** Reasons that start a timeout. */
const timed: readonly string[] = ['Suspending', 'Cancelling'];

/** Sets lastTransitionTime to the last change of `status` or, for timed reasons, of `reason`. */
function datedOne(
  object: Conditioned,
  type: ConditionType,
  { now, ...stated }: Stated & { readonly now: number },
): Condition {
  const before = conditionOf(object, type);
  const isTimed = timed.includes(stated.reason) || type === 'Suspended';
  const isSame = before?.status === stated.status && (!isTimed || before.reason === stated.reason);
  return {
    type,
    ...stated,
    observedGeneration: object.metadata.generation,
    lastTransitionTime: isSame ? before.lastTransitionTime : new Date(now).toISOString(),
  };
}

function running(facts: Facts, outcome: Outcome | null): Stated {
  if (outcome) return no(outcome.reason, 'the job has ended');
  const { reported, isReachable } = facts.coordinator;
  if (facts.job.metadata.annotations?.[annotations.cancelled] !== undefined) {
    return no('Cancelling', `saving a checkpoint (up to ${storingSecondsMax} s) before the job ends`);
  }
  if (facts.job.spec.suspend) return no('Suspended', 'spec.suspend is true');
  if (isHeld(facts)) return no('Paused', 'paused while the sweep compares this trial with others');
  const refusal = notAdmitted(facts);
  if (refusal) return no(refusal.reason, refusal.message);
  if (waitsForEarlier(facts)) {
    return no(
      'EarlierJobEnding',
      `pods of a deleted job with this name are still terminating: ${facts.earlier.join(', ')}`,
    );
  }
  if (facts.isForeign) {
    const cause = "the job's credentials were issued by an earlier version or another operator";
    return no('NewCredentials', `${cause}; training resumes from a checkpoint in new pods`);
  }
  const broker = problemOf(facts, 'broker');
  if (reported && isReachable) {
    // The trainers and the coordinator keep their state until the broker is back.
    if (broker) return no(broker.reason, `training is stalled because the broker is down; ${broker.message}`);
    if (workingStates.includes(reported.state))
      return { status: 'True', reason: reported.state, message: reported.message };
    const problem = problemOf(facts, 'trainer');
    return problem
      ? no(problem.reason, `${reported.message}; ${problem.message}`)
      : no(reported.state, reported.message || 'preparing the job');
  }
  const problem = broker ?? awaited(facts) ?? problemOf(facts, 'coordinator');
  if (problem) return no(problem.reason, problem.message);
  const isUp = podsOf(facts, 'coordinator').some(({ isRunning }) => isRunning);
  if (isKnownToRun(facts)) {
    const message = isUp
      ? 'the coordinator is not responding; trainers continue their current work'
      : 'the coordinator is restarting; trainers continue their current work';
    return { status: 'Unknown', reason: 'CoordinatorUnreachable', message };
  }
  return isUp
    ? no('Preparing', 'the coordinator is loading the model and dataset')
    : no('Starting', 'the coordinator and broker pods are starting');
}

/** Time allowed for a Service to route to a ready pod and for the coordinator to retry. */
const reachMilliseconds = 10_000;

/** The wait that the coordinator reports. An unreachable broker is ignored while its pod is still starting. */
function awaited(facts: Facts): Problem | undefined {
  const { waitsFor } = facts.coordinator;
  const hasBroker = podsOf(facts, 'broker').some(
    ({ isReady, readyAt = 0 }) => isReady && facts.now - readyAt >= reachMilliseconds,
  );
  if (waitsFor?.reason === 'BrokerUnreachable' && !hasBroker) return undefined;
  return waitsFor && { ...waitsFor, message: waitsFor.message.replace('NAMESPACE', facts.job.metadata.namespace) };
}

function suspended(facts: Facts, outcome: Outcome | null): Stated {
  if (outcome) return no('Over', 'the job has ended');
  if (!isStopped(facts)) return no('NotAsked', 'spec.suspend is false');
  if (hasNoPods(facts))
    return { status: 'True', reason: 'Suspended', message: 'progress is saved and all pods have terminated' };
  return no('Suspending', `saving a checkpoint (up to ${storingSecondsMax} s) before the pods terminate`);
}

function resizing(facts: Facts, outcome: Outcome | null): Stated {
  const { reported, isReachable } = facts.coordinator;
  const wanted = trainersNeeded(facts);
  if (outcome || isStopped(facts) || !reported || !isReachable || reported.state === 'Exporting') {
    return no('NotTraining', 'no trainers are needed now');
  }
  const ready = trainersAtWork(facts);
  const counted = `${ready} of ${wanted} trainers are ready`;
  const { replicas } = facts.job.spec.trainers;
  if (ready === wanted && trainersAdmitted(facts) < replicas) {
    const message = `${counted}, as many as Kueue has admitted; ${whyNoMoreRoom(facts)}`;
    return { status: 'True', reason: 'WaitingForQuota', message };
  }
  if (ready === wanted) return no('AsWanted', counted);
  const problem = ready < wanted ? problemOf(facts, 'trainer') : null;
  if (problem) return { status: 'True', reason: problem.reason, message: `${counted}; ${problem.message}` };
  return { status: 'True', reason: ready < wanted ? 'TrainersStarting' : 'TrainersLeaving', message: counted };
}

function degraded(facts: Facts, outcome: Outcome | null): Stated {
  if (outcome) return no('AllWell', 'no pod is failing repeatedly');
  const failing = facts.pods.find(({ problem, restarts }) => problem !== null && restarts > 0);
  if (!failing?.problem) return replaced(facts);
  const { name, restarts, problem } = failing;
  const times = restarts === 1 ? 'once' : `${restarts} times`;
  return { status: 'True', reason: problem.reason, message: `${name} restarted ${times}: ${problem.message}` };
}

/** Reports why a pod was recently replaced. */
function replaced(facts: Facts): Stated {
  const [last] = facts.gone.filter((pod) => isNews(facts, pod));
  if (!last) return no('AllWell', 'no pod is failing repeatedly');
  const { reason, message } = last.problem;
  return { status: 'True', reason, message: `${last.name} had to be replaced: ${message}` };
}

/** Why a role has no working pod. Older coordinators restart to poll for uploaded data. */
function problemOf(facts: Facts, role: PodRole): Problem | null {
  const refusal = facts.deployments.get(role)?.refusal ?? null;
  if (refusal) return refusal;
  const living = podsOf(facts, role).find(
    ({ isReady, isRunning, problem }) =>
      !isReady && problem !== null && (!isRunning || problem.reason === ('NotUploaded' satisfies ErrorCode)),
  );
  const pod = living ?? missedPod(facts, role);
  return pod?.problem ? { ...pod.problem, message: `${pod.name}: ${pod.problem.message}` } : null;
}

export function no(reason: string, message: string): Stated {
  return { status: 'False', reason, message };
}
