// Describes a FineTuneJob or FineTuneSweep with the same keys as `thaw status --json` uses for a local run. Omits
// fields that only the coordinator knows.

import {
  conditionOf,
  type FineTuneJob,
  type JobProgressStatus,
  terminalCondition,
} from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { ports, resultFolder, roleName } from '@thaw/cluster/names.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import type { LivePageLink } from '../view/live-page-link.ts';
import type { StatusFacts } from '../view/status-lines.ts';
import type { ClusterObject } from './cluster-job.ts';
import type { Kubectl } from './kubectl.ts';

type JobFacts = StatusFacts & {
  readonly out: string;
  readonly trainersReady: number;
  readonly trainersWanted: number;
  readonly progress?: ReturnType<typeof progressOf>;
};

export function jobFacts(job: FineTuneJob): JobFacts {
  const { spec, status } = job;
  const isOver = terminalCondition(job) !== null;
  const warning = (['TrainersBlocked', 'CacheTooSmall', 'SlowExchange'] as const)
    .map((type) => conditionOf(job, type))
    .find((condition) => condition?.status === 'True');
  const resumed = conditionOf(job, 'Resumed');
  const idle = conditionOf(job, 'TrainersIdle');
  return {
    out: outputLocation(job),
    ...commonFacts(job),
    trainersReady: status?.trainers.ready ?? 0,
    trainersWanted: isOver || spec.suspend || status?.repeat?.isUnderWay === false ? 0 : spec.trainers.replicas,
    ...(!isOver && status?.progress && { progress: progressOf(status.progress) }),
    ...(warning && { warning: warning.message }),
    ...(idle?.status === 'True' && { idleMessage: idle.message }),
    ...(resumed && { resumeMessage: resumed.message }),
    ...resultOf(job),
  };
}

export function sweepFacts(sweep: FineTuneSweep): StatusFacts {
  const { tried, training, best, trials = [] } = sweep.status ?? {};
  return {
    ...commonFacts(sweep),
    ...(tried !== undefined && { tried }),
    ...(training !== undefined && { training }),
    ...(best && { best }),
    trials: trials.map(({ places: _places, ...trial }) => trial),
    ...resultOf(sweep),
  };
}

/** Returns the fields shared by jobs and sweeps. */
function commonFacts(object: ClusterObject) {
  const { name, namespace } = object.metadata;
  const end = terminalCondition(object);
  const running = conditionOf(object, 'Running');
  const why = end ?? (running?.status === 'True' ? undefined : running);
  const ended = { Complete: 'Succeeded', Failed: end?.reason === 'Cancelled' ? 'Cancelled' : 'Failed' } as const;
  return {
    running: end === null,
    name,
    namespace,
    state: end ? ended[end.type as 'Complete' | 'Failed'] : (object.status?.state ?? 'Pending'),
    ...(why && end?.type !== 'Complete' && { code: why.reason, message: why.message }),
  };
}

/** Returns the output location as pvc/CLAIM/FOLDER. */
export function outputLocation(job: FineTuneJob): string {
  return `pvc/${claimOf(job)}/${resultFolder(job.metadata.namespace, job.metadata.name)}`;
}

/** Returns the port-forward command and URL of the job's live page. */
export function pageOfJob({ flags }: Pick<Kubectl, 'flags'>, { metadata }: FineTuneJob): Required<LivePageLink> {
  const deployment = `deploy/${roleName(metadata, 'coordinator')}`;
  return {
    command: `kubectl${flags} port-forward ${deployment} ${ports.page}`,
    url: `http://127.0.0.1:${ports.page}/`,
  };
}

function progressOf({
  stage,
  epoch,
  step,
  percent,
  estimatedRemainingSeconds,
  metrics,
  advice,
  now,
}: JobProgressStatus) {
  return {
    stageName: stage,
    epochInStage: epoch - 1,
    step,
    ratio: percent / 100,
    ...(estimatedRemainingSeconds !== undefined && { remainingSeconds: estimatedRemainingSeconds }),
    metrics: numbers(metrics ?? {}),
    ...(now !== undefined && { now }),
    ...(advice !== undefined && { advice }),
  };
}

function resultOf({ status }: ClusterObject): Pick<StatusFacts, 'weightsDigest' | 'test'> {
  const { result } = status ?? {};
  if (!result) return {};
  const tested = Object.entries(numbers(result.metrics)).filter(([name]) => name.startsWith('test'));
  const test = Object.fromEntries(tested.map(([name, value]) => [withoutSplitPrefix(name), value]));
  return { weightsDigest: result.weightsDigest, test };
}

/** Strips the split prefix from a metric name: testMacroF1 becomes macroF1. */
function withoutSplitPrefix(name: string): string {
  const rest = name.slice('test'.length);
  return `${rest.charAt(0).toLowerCase()}${rest.slice(1)}`;
}

function numbers(texts: Readonly<Record<string, string>>): Record<string, number> {
  return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, Number(text)]));
}
