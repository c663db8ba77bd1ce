// Decides what has to be done for one job from its current state. It is called again whenever anything changes, so that
// a step that failed or was forgotten is repeated. Nothing here waits, asks or writes.

import type { FineTuneJobStatus } from '@thaw/common/cluster/fine-tune-job.ts';
import { annotations, type PodRole } from '@thaw/common/cluster/names.ts';
import { type Facts, podsOf } from './facts.ts';
import { type Outcome, outcomeOf } from './outcome.ts';
import { hasNoPods, isStopped, type QueueStep, queueStep, trainersAdmitted } from './queue.ts';
import { statusOf } from './status.ts';
import { type Ask, waitsForEarlier, wantedPods } from './wanted-pods.ts';

export interface Decision {
  /** True when the job's objects have to exist; existing ones stay as they are. */
  readonly needsObjects: boolean;
  /** True when the job's first pods are about to start, or to start again, and get a new Secret before. */
  readonly needsCredentials: boolean;
  /** True while the pods of a job with foreign credentials are ended or started. One that rests is left as it is. */
  readonly takesOver: boolean;
  /** True when the namespace's workspace has to be made. */
  readonly needsWorkspace: boolean;
  readonly replicas: Readonly<Record<PodRole, number>>;
  /** What the coordinator is asked to do. */
  readonly ask: Ask | null;
  /** What is done to the job's Workloads in Kueue. */
  readonly queueStep: QueueStep | null;
  /** New value for `trainers.replicas` of the object; null leaves it as it is. */
  readonly rescale: number | null;
  readonly status: FineTuneJobStatus;
  /** True when every pod is gone for good, so that what only pods needed can be removed. */
  readonly isDone: boolean;
  /** True when the object has outlived ttlSecondsAfterFinished. */
  readonly isExpired: boolean;
}

export function reconcile(facts: Facts): Decision {
  const outcome = outcomeOf(facts);
  const { replicas, ask } = wantedPods(facts, outcome);
  const isDone = outcome !== null && facts.pods.length === 0 && Object.values(replicas).every((count) => count === 0);
  return {
    needsObjects: outcome === null && !isStopped(facts) && !waitsForEarlier(facts),
    needsCredentials: replicas.broker > 0 && (hasNoPods(facts) || facts.deployments.size === 0),
    takesOver: facts.isForeign && outcome === null && (replicas.broker > 0 || !hasNoPods(facts)),
    needsWorkspace: outcome === null && needsWorkspace(facts),
    replicas,
    ask,
    queueStep: queueStep(facts, outcome),
    rescale: outcome === null && ask === null ? advisedReplicas(facts) : null,
    status: statusOf(facts, outcome),
    isDone,
    isExpired: isDone && isPastTime(facts, outcome),
  };
}

/**
 * A workspace is large and never removed, so it is made only for a job that can begin. A broker that runs shows that:
 * its pod was let in, has a node and a volume, and has pulled the coordinator's image.
 */
function needsWorkspace(facts: Facts): boolean {
  if (isStopped(facts) || facts.job.metadata.annotations?.[annotations.cancelled] !== undefined) return false;
  const isAwaited = podsOf(facts, 'coordinator').some(({ awaitsWorkspace }) => awaitsWorkspace);
  return isAwaited && podsOf(facts, 'broker').some(({ isRunning }) => isRunning);
}

/** The advised number of trainers for a job that scales itself, once the coordinator has taken the last number. */
function advisedReplicas(facts: Facts): number | null {
  const { said, isReachable } = facts.coordinator;
  const { autoscale, replicas } = facts.job.spec.trainers;
  if (autoscale === undefined || isStopped(facts) || !isReachable || !said?.advice) return null;
  const workload = facts.queue?.workload;
  const advised =
    workload?.canGrow === false ? Math.min(said.advice.trainers, workload.trainers) : said.advice.trainers;
  return said.trainersAsked === trainersAdmitted(facts) && advised !== replicas ? advised : null;
}

function isPastTime({ job, now }: Facts, outcome: Outcome | null): boolean {
  const { ttlSecondsAfterFinished: seconds } = job.spec;
  const ended = job.status?.completionTime;
  if (outcome === null || seconds === undefined || ended === undefined) return false;
  return now - new Date(ended).getTime() >= seconds * 1000;
}
