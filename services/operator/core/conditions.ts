// Computes the status conditions of a FineTuneJob, which `kubectl wait` and `kubectl describe` use. Each has a reason
// and a message.

import { type Condition, type ConditionType, conditionOf, type WithConditions } from '@thaw/cluster/fine-tune-job.ts';
import { requiredGpuLabel } from '@thaw/cluster/gpu-label.ts';
import { annotations, type PodRole } from '@thaw/cluster/names.ts';
import { idleText, slowExchangeText } from '@thaw/results/advice-text.ts';
import { bucketWaitReason } from '@thaw/results/describe-phase.ts';
import {
  activeTrainers,
  type Facts,
  hasNoPods,
  hasOtherEngine,
  isKnownToRun,
  isRecent,
  type Problem,
  podsOf,
  recentlyLostPod,
} from './facts.ts';
import { faultyNodesOf, hasNodeFault, nodeFaultProblem } from './faulty-nodes.ts';
import type { Outcome } from './outcome.ts';
import { checkpointSecondsMax } from './overdue.ts';
import { isKeptPaused } from './pausing.ts';
import { holdsTrainers, preprocessingCondition, runningWhileHeld, trainersBlockedCondition } from './preprocessing.ts';
import { isStopped, notAdmitted, trainersAdmitted, trainersNeeded } from './queue.ts';
import { runsOnPreparation } from './queue-preprocessing.ts';
import { quotaShortfallText } from './queue-quota.ts';
import { waitsForEarlier } from './wanted-pods.ts';

export type ConditionState = Pick<Condition, 'status' | 'reason' | 'message'>;

/** Coordinator states in which the job is training, evaluating or exporting. */
const workingStates: readonly string[] = ['Training', 'Evaluating', 'Storing', 'Exporting'];

export function conditionsOf(facts: Facts, outcome: Outcome | null): readonly Condition[] {
  const isActive = !outcome && !isStopped(facts);
  const [preprocessing, blocked] = [preprocessingCondition(facts, isActive), trainersBlockedCondition(facts)];
  const stated: Partial<Record<ConditionType, ConditionState>> = {
    Running: running(facts, outcome),
    Suspended: suspended(facts, outcome),
    ...resumed(facts),
    Resizing: resizing(facts, outcome),
    Degraded: degraded(facts, outcome),
    ...(preprocessing && { Preprocessing: preprocessing }),
    ...(isActive && blocked && { TrainersBlocked: blocked }),
    ...(isActive && performanceConditions(facts)),
    ...(outcome && { [outcome.type]: { status: 'True', reason: outcome.reason, message: endMessage(facts, outcome) } }),
  };
  return withTransitionTimes(facts.job, stated, facts.now);
}

/** Adds lastTransitionTime and observedGeneration to conditions. */
export function withTransitionTimes(
  object: WithConditions,
  stated: Partial<Record<ConditionType, ConditionState>>,
  now: number,
): readonly Condition[] {
  return Object.entries(stated).map(([type, condition]) =>
    withTransitionTime(object, type as ConditionType, { ...condition, now }),
  );
}

/** Reasons that start a timeout. */
const timedReasons: readonly string[] = ['Suspending', 'Cancelling'];

/** Sets lastTransitionTime to the last change of `status` or, for timed reasons, of `reason`. */
function withTransitionTime(
  object: WithConditions,
  type: ConditionType,
  { now, ...stated }: ConditionState & { readonly now: number },
): Condition {
  const before = conditionOf(object, type);
  const isTimed = timedReasons.includes(stated.reason) || type === 'Suspended';
  const isSame = before?.status === stated.status && (!isTimed || before.reason === stated.reason);
  return {
    type,
    ...stated,
    observedGeneration: object.metadata.generation,
    lastTransitionTime: isSame ? before.lastTransitionTime : new Date(now).toISOString(),
  };
}

function running(facts: Facts, outcome: Outcome | null): ConditionState {
  if (outcome) return falseCondition(outcome.reason, 'the job has ended');
  const { reported, isReachable } = facts.coordinator;
  if (facts.job.metadata.annotations?.[annotations.cancelled] !== undefined) {
    return falseCondition('Cancelling', `saving a checkpoint (up to ${checkpointSecondsMax} s) before the job ends`);
  }
  if (facts.job.spec.suspend) return falseCondition('Suspended', 'spec.suspend is true');
  if (isKeptPaused(facts)) return falseCondition('Paused', 'paused while the sweep compares this trial with others');
  const refusal = notAdmitted(facts);
  if (refusal) return falseCondition(refusal.reason, refusal.message);
  if (waitsForEarlier(facts)) {
    return falseCondition(
      'EarlierJobEnding',
      `pods of a deleted job with this name are still terminating: ${facts.earlier.join(', ')}`,
    );
  }
  if (facts.isForeign) {
    const cause = "the job's credentials were not issued with this operator's master key";
    return falseCondition('NewCredentials', `${cause}; training resumes from a checkpoint in new pods`);
  }
  const broker = problemOf(facts, 'broker');
  if (reported && isReachable) {
    // The trainers and the coordinator keep their state until the broker is back.
    if (broker)
      return falseCondition(broker.reason, `training is stalled because the broker is down; ${broker.message}`);
    if (reported.reason === bucketWaitReason) return falseCondition(reported.reason, reported.message);
    if (holdsTrainers(facts)) return runningWhileHeld(facts);
    const quota = runsOnPreparation(facts) && facts.queue?.workload?.problem;
    if (quota) return falseCondition(quota.reason, `the trainers have no quota yet; ${quota.message}`);
    if (workingStates.includes(reported.state))
      return { status: 'True', reason: reported.state, message: reported.message };
    const problem = problemOf(facts, 'trainer');
    return problem
      ? falseCondition(problem.reason, `${reported.message}; ${problem.message}`)
      : falseCondition(reported.state, reported.message || 'preparing the job');
  }
  const problem = broker ?? coordinatorWait(facts) ?? problemOf(facts, 'coordinator');
  if (problem) return falseCondition(problem.reason, problem.message);
  const isUp = podsOf(facts, 'coordinator').some(({ isRunning }) => isRunning);
  if (isKnownToRun(facts)) {
    const message = isUp
      ? 'the coordinator is not responding; trainers continue their current work'
      : 'the coordinator is restarting; trainers continue their current work';
    return { status: 'Unknown', reason: 'CoordinatorUnreachable', message };
  }
  return isUp
    ? falseCondition('Preparing', 'the coordinator is loading the model and dataset')
    : falseCondition('Starting', 'the coordinator and broker pods are starting');
}

/** Time allowed for a Service to route to a ready pod and for the coordinator to retry. */
const reachMilliseconds = 10_000;

/** The wait that the coordinator reports. An unreachable broker is ignored while its pod is still starting. */
function coordinatorWait(facts: Facts): Problem | undefined {
  const { waitsFor } = facts.coordinator;
  const hasBroker = podsOf(facts, 'broker').some(
    ({ isReady, readyAt = 0 }) => isReady && facts.now - readyAt >= reachMilliseconds,
  );
  if (waitsFor?.reason === 'BrokerUnreachable' && !hasBroker) return undefined;
  return waitsFor && { ...waitsFor, message: waitsFor.message.replace('NAMESPACE', facts.job.metadata.namespace) };
}

function suspended(facts: Facts, outcome: Outcome | null): ConditionState {
  if (outcome) return falseCondition('Over', 'the job has ended');
  if (!isStopped(facts)) return falseCondition('NotAsked', 'spec.suspend is false');
  if (hasNoPods(facts))
    return { status: 'True', reason: 'Suspended', message: 'progress is saved and all pods have terminated' };
  return falseCondition(
    'Suspending',
    `saving a checkpoint (up to ${checkpointSecondsMax} s) before the pods terminate`,
  );
}

/** Present if an earlier job had this name. The condition outlives the coordinator. */
function resumed({ job, coordinator }: Facts): { readonly Resumed?: ConditionState } {
  const [earlier, before] = [coordinator.reported?.earlierJob, conditionOf(job, 'Resumed')];
  if (!earlier) return before ? { Resumed: before } : {};
  const { isResumed, message } = earlier;
  return {
    Resumed: isResumed ? { status: 'True', reason: 'SameTraining', message } : falseCondition('StartedOver', message),
  };
}

/** Adds the commands that continue a failed job. Trials and scheduled runs have no job file of their own. */
function endMessage({ job, coordinator }: Facts, { type, message }: Outcome): string {
  const { name, namespace, ownerReferences = [] } = job.metadata;
  const hasTrained = ((coordinator.reported?.progress ?? job.status?.progress)?.step ?? 0) > 0;
  const isGenerated = ownerReferences.some(({ kind }) => kind?.startsWith('FineTune'));
  if (type === 'Complete' || conditionOf(job, 'Failed') || !hasTrained || isGenerated) return message;
  const commands = `kubectl delete -n ${namespace} ftj/${name} && kubectl apply -n ${namespace} -f JOB.yaml`;
  const caveat = job.metadata.annotations?.[annotations.overwrite]
    ? `, without ${annotations.overwrite} in the file`
    : '';
  return `${message}. To continue from the last checkpoint, run \`${commands}\`${caveat}`;
}

function resizing(facts: Facts, outcome: Outcome | null): ConditionState {
  const { reported, isReachable } = facts.coordinator;
  const wanted = trainersNeeded(facts);
  const areNotDue = holdsTrainers(facts) || runsOnPreparation(facts) || reported?.state === 'Exporting';
  if (outcome || isStopped(facts) || !reported || !isReachable || areNotDue) {
    return falseCondition('NotTraining', 'no trainers are needed now');
  }
  const ready = activeTrainers(facts);
  const readyText = `${ready} of ${wanted} trainers are ready`;
  const { replicas } = facts.job.spec.trainers;
  if (ready === wanted && trainersAdmitted(facts) < replicas) {
    const message = `${readyText}, as many as Kueue has admitted; ${quotaShortfallText(facts)}`;
    return { status: 'True', reason: 'WaitingForQuota', message };
  }
  if (ready === wanted) return falseCondition('AsWanted', readyText);
  const problem = ready < wanted ? problemOf(facts, 'trainer') : null;
  if (problem) return { status: 'True', reason: problem.reason, message: `${readyText}; ${problem.message}` };
  return { status: 'True', reason: ready < wanted ? 'TrainersStarting' : 'TrainersLeaving', message: readyText };
}

function degraded(facts: Facts, outcome: Outcome | null): ConditionState {
  const problems = [restarted(facts) ?? replaced(facts), nodeFaultProblem(facts)].filter((one) => one !== null);
  if (outcome || !problems[0]) return falseCondition('AllWell', 'no pod is failing repeatedly');
  return { status: 'True', reason: problems[0].reason, message: problems.map(({ message }) => message).join('; ') };
}

/** Preprocessing pods are expected to be lost, and have their own condition. */
const canDegrade = ({ role }: { readonly role: PodRole }): boolean => role !== 'preprocessor';

function restarted(facts: Facts): Problem | null {
  const failing = facts.pods.find(
    (pod) => canDegrade(pod) && pod.problem !== null && pod.restarts > 0 && !hasNodeFault(facts, pod),
  );
  if (!failing?.problem) return null;
  const { name, restarts, problem } = failing;
  const times = restarts === 1 ? 'once' : `${restarts} times`;
  return { reason: problem.reason, message: `${name} restarted ${times}: ${problem.message}` };
}

/** The condition exists only while it is true, like Complete and Failed. */
function performanceConditions({ coordinator }: Facts): Partial<Record<ConditionType, ConditionState>> {
  const { slowExchange: slow, idle, cacheWarning } = coordinator.reported ?? {};
  const present = (reason: string, message: string): ConditionState => ({ status: 'True', reason, message });
  return {
    ...(slow && { SlowExchange: present('ExchangeDominates', slowExchangeText(slow)) }),
    ...(idle && { TrainersIdle: present('FewerAreFaster', idleText(idle)) }),
    ...(cacheWarning && { CacheTooSmall: present('FeaturesDoNotFit', cacheWarning) }),
  };
}

/** Reports why a pod was recently replaced. */
function replaced(facts: Facts): Problem | null {
  const [last] = facts.gone.filter((pod) => canDegrade(pod) && isRecent(facts, pod));
  if (!last) return null;
  const { reason, message } = last.problem;
  return { reason, message: `${last.name} had to be replaced: ${message}` };
}

/** Why a role has no working pod. */
function problemOf(facts: Facts, role: PodRole): Problem | null {
  const refusal = facts.deployments.get(role)?.refusal ?? null;
  if (refusal) return refusal;
  const mismatch = role === 'trainer' && engineMismatch(facts);
  if (mismatch) return mismatch;
  const living = podsOf(facts, role).find(
    ({ isReady, isRunning, problem }) => !isReady && problem !== null && !isRunning,
  );
  const pod = living ?? recentlyLostPod(facts, role);
  if (!pod?.problem) return null;
  const label = living?.requiresGpuModel && living.node === undefined && requiredGpuLabel(facts.job);
  const model = label ? `; the pod needs the job's GPU model (${label.join('=')})` : '';
  return { ...pod.problem, message: `${pod.name}: ${pod.problem.message}${model}` };
}

/** The problem of a refused trainer, or of its replacement that finds no other node. */
function engineMismatch(facts: Facts): Problem | null {
  const trainers = podsOf(facts, 'trainer');
  const isWaiting = trainers.some(({ awaitsOtherNodeSince }) => awaitsOtherNodeSince !== undefined);
  const refusal = trainers.find(hasOtherEngine)?.problem?.message ?? (isWaiting && faultyNodesOf(facts).engineRefusal);
  if (!refusal) return null;
  const { name, namespace } = facts.job.metadata;
  const command = `kubectl annotate -n ${namespace} ftj/${name} ${annotations.allowEngineChange}=true`;
  const remedy = `The job waits for matching nodes. To continue on the new engine, run \`${command}\`, then suspend and resume the job`;
  return { reason: 'EngineClassMismatch', message: `${refusal}. ${remedy}` };
}

export function falseCondition(reason: string, message: string): ConditionState {
  return { status: 'False', reason, message };
}
