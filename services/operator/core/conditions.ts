// The conditions of a FineTuneJob: what programs wait for, and what `kubectl describe` shows a person. Each gives its
// reason in one word and in a sentence.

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

/** Coordinator states in which trainers are at work, or the result of their work is written. */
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

/** The conditions of an object with their times. */
export function dated(
  object: Conditioned,
  stated: Partial<Record<ConditionType, Stated>>,
  now: number,
): readonly Condition[] {
  return Object.entries(stated).map(([type, condition]) =>
    datedOne(object, type as ConditionType, { ...condition, now }),
  );
}

/** Reasons with which something begins that may take only a limited time. */
const timed: readonly string[] = ['Suspending', 'Cancelling'];

/** Adds the time of the last change of `status`; for timed reasons, the time since when the reason holds. */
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
  if (outcome) return no(outcome.reason, 'the job is over');
  const { said, isReachable } = facts.coordinator;
  if (facts.job.metadata.annotations?.[annotations.cancelled] !== undefined) {
    return no('Cancelling', `training is stored, for ${storingSecondsMax} s at most; then the job ends`);
  }
  if (facts.job.spec.suspend) return no('Suspended', 'spec.suspend is true');
  if (isHeld(facts)) return no('Paused', 'it waits while its sweep compares it with other trials');
  const refusal = notAdmitted(facts);
  if (refusal) return no(refusal.reason, refusal.message);
  if (waitsForEarlier(facts)) {
    return no('EarlierJobEnding', `pods of the deleted job of this name are still ending: ${facts.earlier.join(', ')}`);
  }
  if (facts.isForeign) {
    const cause = 'its credentials are those of an earlier version or of another operator';
    return no('NewCredentials', `${cause}; training is stored, and goes on in new pods`);
  }
  const broker = problemOf(facts, 'broker');
  if (said && isReachable) {
    // Trainers keep their state, and the coordinator its place, until there is a broker again.
    if (broker) return no(broker.reason, `training stands still without its broker; ${broker.message}`);
    if (workingStates.includes(said.state)) return { status: 'True', reason: said.state, message: said.message };
    const problem = problemOf(facts, 'trainer');
    return problem
      ? no(problem.reason, `${said.message}; ${problem.message}`)
      : no(said.state, said.message || 'the job is prepared');
  }
  const problem = broker ?? awaited(facts) ?? problemOf(facts, 'coordinator');
  if (problem) return no(problem.reason, problem.message);
  const isUp = podsOf(facts, 'coordinator').some(({ isRunning }) => isRunning);
  if (isKnownToRun(facts)) {
    const message = isUp
      ? 'the coordinator does not answer; trainers go on with what they were told'
      : 'the coordinator is started again; trainers go on with what they were told';
    return { status: 'Unknown', reason: 'CoordinatorUnreachable', message };
  }
  return isUp
    ? no('Preparing', 'the coordinator reads the model and the data')
    : no('Starting', 'the pods of coordinator and broker are starting');
}

/** How long it may take until a Service leads to a pod that is ready, and the coordinator has tried again. */
const reachMilliseconds = 10_000;

/** What the coordinator says that it waits for. A broker whose pod is only starting cannot be reached either. */
function awaited(facts: Facts): Problem | undefined {
  const { waitsFor } = facts.coordinator;
  const hasBroker = podsOf(facts, 'broker').some(
    ({ isReady, readyAt = 0 }) => isReady && facts.now - readyAt >= reachMilliseconds,
  );
  if (waitsFor?.reason === 'BrokerUnreachable' && !hasBroker) return undefined;
  return waitsFor && { ...waitsFor, message: waitsFor.message.replace('NAMESPACE', facts.job.metadata.namespace) };
}

function suspended(facts: Facts, outcome: Outcome | null): Stated {
  if (outcome) return no('Over', 'the job is over');
  if (!isStopped(facts)) return no('NotAsked', 'spec.suspend is false');
  if (hasNoPods(facts))
    return { status: 'True', reason: 'Suspended', message: 'training is stored and no pod is left' };
  return no('Suspending', `training is stored, for ${storingSecondsMax} s at most; then the pods go`);
}

function resizing(facts: Facts, outcome: Outcome | null): Stated {
  const { said, isReachable } = facts.coordinator;
  const wanted = trainersNeeded(facts);
  if (outcome || isStopped(facts) || !said || !isReachable || said.state === 'Exporting') {
    return no('NotTraining', 'no trainers are wanted now');
  }
  const ready = trainersAtWork(facts);
  const counted = `${ready} of ${wanted} trainers are ready`;
  const { replicas } = facts.job.spec.trainers;
  if (ready === wanted && trainersAdmitted(facts) < replicas) {
    const message = `${counted}, as many as Kueue has let in; ${whyNoMoreRoom(facts)}`;
    return { status: 'True', reason: 'WaitingForQuota', message };
  }
  if (ready === wanted) return no('AsWanted', counted);
  const problem = ready < wanted ? problemOf(facts, 'trainer') : null;
  if (problem) return { status: 'True', reason: problem.reason, message: `${counted}; ${problem.message}` };
  return { status: 'True', reason: ready < wanted ? 'TrainersStarting' : 'TrainersLeaving', message: counted };
}

function degraded(facts: Facts, outcome: Outcome | null): Stated {
  if (outcome) return no('AllWell', 'no pod keeps failing');
  const failing = facts.pods.find(({ problem, restarts }) => problem !== null && restarts > 0);
  if (!failing?.problem) return replaced(facts);
  const { name, restarts, problem } = failing;
  const times = restarts === 1 ? 'once' : `${restarts} times`;
  return { status: 'True', reason: problem.reason, message: `${name} was started again ${times}: ${problem.message}` };
}

/** Tells for a while why a pod was replaced. */
function replaced(facts: Facts): Stated {
  const [last] = facts.gone.filter((pod) => isNews(facts, pod));
  if (!last) return no('AllWell', 'no pod keeps failing');
  const { reason, message } = last.problem;
  return { status: 'True', reason, message: `${last.name} had to be replaced: ${message}` };
}

/** Why a role lacks a working pod. Coordinators of earlier versions are started again to look for uploaded data. */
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
