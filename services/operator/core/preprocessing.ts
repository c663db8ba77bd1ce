// Decides how many preprocessing pods a job has, whether its trainers wait for them, and what the status reports about
// both. The coordinator decides when the trainers stop waiting for the pods, so no problem here ends a job. Pure.

import { type Condition, conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { bucketWaitReason } from '@thaw/results/describe-phase.ts';
import { type Facts, isRecent, type Problem, podsOf } from './facts.ts';

type ConditionState = Pick<Condition, 'status' | 'reason' | 'message'>;

/** The tasks that train on compact copies. */
const copyTasks: readonly TaskName[] = ['videoClassification', 'videoTagging'];

/** False if the job file rules out preprocessing pods. Otherwise, only the coordinator knows whether the job has any. */
export function mayPreprocess({ spec }: FineTuneJob): boolean {
  const { task, preprocessing, model, train, trainers } = spec;
  const isHeadOnly = train?.schedule?.preset === 'linear-probe' && model.adapters === undefined;
  // By default, only a GPU job has such pods.
  const wantsPods = (preprocessing?.replicas ?? trainers.gpus) > 0;
  return copyTasks.includes(task) && wantsPods && !isHeadOnly;
}

/**
 * Whether the trainers wait for the copies. A restarted coordinator holds them again if many copies are missing, which
 * must not remove running trainers or leave their Kueue quota idle.
 */
export function holdsTrainers(facts: Facts): boolean {
  return facts.coordinator.reported?.preprocessing?.holdsTrainers === true && !areTrainersRequested(facts);
}

function areTrainersRequested({ deployments, queue }: Facts): boolean {
  return (deployments.get('trainer')?.replicas ?? 0) > 0 || Boolean(queue?.workload);
}

/** The number of preprocessing pods that a job wants while it is neither stopped nor over. */
export function preprocessorsWanted(facts: Facts): number {
  const { job, coordinator, deployments, isForeign } = facts;
  if (isForeign || job.metadata.annotations?.[annotations.cancelled] !== undefined) return 0;
  if (!coordinator.reported) return deployments.get('preprocessor')?.replicas ?? 0;
  return yieldsQuota(facts) ? 0 : (coordinator.reported.preprocessing?.podsWanted ?? 0);
}

/** Stalled pods give up their quota for the first part of each period. */
const yieldSeconds = { part: 60, period: 600 };

/** Pods that have quota but no nodes must not keep the trainers, which are to replace them, out of the queue. */
function yieldsQuota({ queue, coordinator, now }: Facts): boolean {
  const { workload, preprocessing = [] } = queue ?? {};
  if (!coordinator.reported?.preprocessing?.fallback || workload?.state !== 'waiting') return false;
  const waitedSeconds = (now - (workload.createdAt ?? now)) / 1000;
  return preprocessing[0]?.state !== 'waiting' && waitedSeconds % yieldSeconds.period < yieldSeconds.part;
}

/** The pods that the job's Kueue quota covers. All are placed by the first Workload, so the others depend on it. */
export function preprocessorQuota({ queue }: Facts): number {
  if (!queue?.name) return Number.POSITIVE_INFINITY;
  const { preprocessing = [] } = queue;
  const usable = preprocessing.filter(({ state, isElsewhere }) => state === 'admitted' && !isElsewhere);
  return preprocessing[0]?.state === 'admitted' ? sumOf(usable.map(({ pods }) => pods)) : 0;
}

/**
 * The Preprocessing condition: true while the job wants preprocessing pods, and false once their part is over. A false
 * condition outlives the coordinator. `isActive` is false for a job that is stopped or over.
 */
export function preprocessingCondition(facts: Facts, isActive: boolean): ConditionState | undefined {
  const { reported } = facts.coordinator;
  const before = conditionOf(facts.job, 'Preprocessing');
  const ended = before?.status === 'False' ? before : undefined;
  if (!isActive || reported?.state === 'Suspended') return ended;
  if (!reported) return before;
  if (!reported.preprocessing) return ended;
  const { podsWanted, fallback } = reported.preprocessing;
  const left = `the trainers make the missing copies: ${fallback}`;
  if (podsWanted > 0) {
    const { reason, message } = activityOf(facts);
    if (fallback === '') return { status: 'True', reason, message };
    return { status: 'True', reason: 'LeftToTrainers', message: `${left} (${reason}: ${message})` };
  }
  if (ended) return ended;
  if (fallback === '') return { status: 'False', reason: 'CopiesDone', message: 'the compact copies are made' };
  // The pods are about to be removed, and their problem with them.
  return {
    status: 'False',
    reason: 'LeftToTrainers',
    message: before?.reason === 'LeftToTrainers' ? before.message : left,
  };
}

/** The Running condition of a job whose trainers wait for the copies. */
export function runningWhileHeld(facts: Facts): ConditionState {
  const { preprocessing, progress } = facts.coordinator.reported ?? {};
  if (progress?.outlook?.operation === 'WaitingForBucket') {
    const message = 'the preprocessing pods are waiting for a bucket that keeps failing; their logs have the error';
    return { status: 'False', reason: bucketWaitReason, message };
  }
  if ((preprocessing?.podsWorking ?? 0) > 0) {
    const message = 'preprocessing pods make the compact copies; the trainers start when these are nearly done';
    return { status: 'True', reason: 'Preprocessing', message };
  }
  const { reason, message } = activityOf(facts);
  return { status: 'False', reason: reason === workingReason ? 'Starting' : reason, message };
}

/** The outcome of the dry run of a trainer's pod, while the trainers wait for the copies. */
export function trainersBlockedCondition(facts: Facts): ConditionState | undefined {
  // A restarted operator has no coordinator's status at first.
  if (facts.coordinator.reported && !holdsTrainers(facts)) return undefined;
  if (areTrainersAccepted(facts))
    return { status: 'False', reason: 'Accepted', message: "a trainer's pod passed a dry run" };
  const refusal = facts.refusals?.trainer;
  if (!refusal || !holdsTrainers(facts)) return undefined;
  const message = `the cluster would reject the trainers' pods, which start after preprocessing: ${refusal.message}`;
  return { status: 'True', reason: refusal.reason, message };
}

/** A dry run that has passed is not repeated, because the preprocessing pods may fill the ResourceQuota by then. */
export function areTrainersAccepted({ job, refusals }: Facts): boolean {
  return refusals?.acceptsTrainer === true || conditionOf(job, 'TrainersBlocked')?.status === 'False';
}

const workingReason = 'MakingCopies';

function activityOf(facts: Facts): Problem {
  const { podsWanted = 0, podsWorking = 0 } = facts.coordinator.reported?.preprocessing ?? {};
  // The coordinator counts a deleted pod for some time.
  const working = Math.min(podsWorking, podsOf(facts, 'preprocessor').filter(({ isRunning }) => isRunning).length);
  const count = `${working} of ${podsWanted} preprocessing pods are working`;
  const problem = working < podsWanted ? problemOf(facts, podsWanted) : null;
  return { reason: problem?.reason ?? workingReason, message: problem ? `${count}; ${problem.message}` : count };
}

/** Why fewer pods work than the job wants. A pod that keeps crashing is also reported while it runs. */
function problemOf(facts: Facts, wanted: number): Problem | null {
  const refusal = facts.deployments.get('preprocessor')?.refusal ?? facts.refusals?.preprocessor;
  if (refusal) return refusal;
  const pod =
    podsOf(facts, 'preprocessor').find(({ problem }) => problem !== null) ??
    facts.gone.find((gone) => gone.role === 'preprocessor' && isRecent(facts, gone));
  if (pod?.problem) return { reason: pod.problem.reason, message: `${pod.name}: ${pod.problem.message}` };
  const [workload, quota] = [facts.queue?.preprocessing?.[0], preprocessorQuota(facts)];
  if (!workload || quota >= wanted) return null;
  return quota === 0 ? workload.problem : { reason: workingReason, message: `Kueue has admitted ${quota}` };
}
