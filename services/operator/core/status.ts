// Builds the status of a FineTuneJob, which `kubectl get` prints and which outlives the job's pods.

import type { Condition, ConditionType, FineTuneJobStatus, JobProgressStatus } from '@thaw/cluster/fine-tune-job.ts';
import { trainerSelector } from '@thaw/cluster/names.ts';
import { resultUri } from '@thaw/cluster/result-location.ts';
import { adviceText } from '@thaw/results/advice-text.ts';
import { describeBottleneck, percentDone } from '@thaw/results/describe-phase.ts';
import { servingText } from '@thaw/results/serving.ts';
import { activeTime } from './active-time.ts';
import { conditionsOf } from './conditions.ts';
import { activeTrainers, type CoordinatorProgress, type Facts, isKnownToRun, podsOf } from './facts.ts';
import { gpuModelOf } from './gpu-model.ts';
import type { Outcome } from './outcome.ts';
import { isKeptPaused, pausedOf } from './pausing.ts';
import { holdsTrainers } from './preprocessing.ts';
import { isStopped, trainersNeeded } from './queue.ts';

export function statusOf(facts: Facts, outcome: Outcome | null): FineTuneJobStatus {
  const { job, now, coordinator } = facts;
  const { metadata, status: before } = job;
  const conditions = conditionsOf(facts, outcome);
  const isRunning = conditions.some(({ type, status }) => type === 'Running' && status !== 'False');
  const startTime = before?.startTime ?? (isRunning ? new Date(now).toISOString() : undefined);
  const { reported } = coordinator;
  const advice = reported && !outcome ? adviceText(reported) : null;
  const progress = reported?.progress
    ? { ...progressOf(reported.progress, outcome), ...(advice !== null && { advice }) }
    : before?.progress && lastProgress(before.progress, outcome);
  const result = resultOf(facts, outcome);
  const serving = servingOf(facts);
  const state = stateOf(facts, outcome);
  const paused = pausedOf(facts);
  const gpuModel = gpuModelOf(facts);
  const reason = outcome ? outcome.reason : waitingReason(conditions);
  return {
    conditions,
    observedGeneration: metadata.generation,
    state,
    // Omit a reason that only repeats the state or reports success.
    ...(reason !== null && reason !== state && outcome?.type !== 'Complete' && { reason }),
    ...(startTime !== undefined && { startTime }),
    ...(outcome && { completionTime: before?.completionTime ?? new Date(now).toISOString() }),
    ...activeTime(before, isRunning && !outcome, now),
    trainers: trainersOf(facts, outcome !== null),
    ...(gpuModel && { gpuModel }),
    ...(progress && { progress }),
    ...(paused && { paused }),
    ...(result && { result }),
    ...(serving && { serving }),
  };
}

/** The reason why the job is not running or is resizing, or null. */
function waitingReason(conditions: readonly Condition[]): string | null {
  const found = (wanted: ConditionType) => conditions.find(({ type }) => type === wanted);
  const [running, resizing] = [found('Running'), found('Resizing')];
  if (running && running.status !== 'True') return running.reason;
  return resizing?.status === 'True' ? resizing.reason : null;
}

/** Counts the job's trainers. None is ready after the job has ended, even if pods remain. */
function trainersOf(facts: Facts, isOver: boolean): FineTuneJobStatus['trainers'] {
  const ready = isOver ? 0 : activeTrainers(facts);
  return {
    replicas: podsOf(facts, 'trainer').length,
    ready,
    readyOfWanted: `${ready}/${isOver || isStopped(facts) || holdsTrainers(facts) ? 0 : trainersNeeded(facts)}`,
    selector: trainerSelector(facts.job.metadata.uid),
  };
}

function stateOf(facts: Facts, outcome: Outcome | null): string {
  const { job, coordinator, pods } = facts;
  if (outcome?.type === 'Complete') return 'Complete';
  if (outcome) return outcome.reason === 'Cancelled' ? 'Cancelled' : 'Failed';
  if (isStopped(facts) && pods.length > 0) return 'Suspending';
  if (isStopped(facts)) return job.spec.suspend ? 'Suspended' : isKeptPaused(facts) ? 'Paused' : 'Queued';
  if (facts.isForeign) return 'Pending';
  const { reported, isReachable } = coordinator;
  if (reported && isReachable) return holdsTrainers(facts) ? 'Preprocessing' : reported.state;
  if (isKnownToRun(facts)) return 'Unreachable';
  if (coordinator.waitsFor?.reason === 'NotUploaded') return 'Pending';
  return pods.some(({ role, isRunning }) => role === 'coordinator' && isRunning) ? 'Preparing' : 'Pending';
}

/** Decimal places of a loss or an accuracy that are worth showing. */
const digits = 4;

function progressOf(reported: CoordinatorProgress, outcome: Outcome | null): JobProgressStatus {
  const { stageName, epochInStage, step, ratio, remainingSeconds, metrics } = reported;
  const [now, bottleneck] = [nowText(reported), describeBottleneck(reported)];
  const texts = Object.fromEntries(Object.entries(metrics).map(([name, value]) => [name, value.toFixed(digits)]));
  const remaining = Math.round(remainingSeconds);
  return {
    stage: stageName,
    epoch: epochInStage + 1,
    step,
    percent: outcome?.type === 'Complete' ? 100 : percentDone({ ratio }),
    ...(!outcome && now && { now }),
    ...(!outcome && bottleneck && { bottleneck }),
    ...(texts.loss !== undefined && { loss: texts.loss }),
    ...(Object.keys(texts).length > 0 && { metrics: texts }),
    ...(!outcome && remaining > 0 && { estimatedRemainingSeconds: remaining, estimatedRemaining: timeText(remaining) }),
  };
}

/** The last progress of a job whose coordinator is gone. Drops the time estimate once the job has ended. */
function lastProgress(progress: JobProgressStatus, outcome: Outcome | null): JobProgressStatus {
  const { now, bottleneck, estimatedRemaining, estimatedRemainingSeconds, advice, ...reached } = progress;
  return outcome ? reached : progress;
}

/** Names of phases, short enough for a column of kubectl. */
const phaseTexts: Readonly<Record<string, string>> = {
  loading: 'loading',
  features: 'features',
  compute: 'steps',
  evaluate: 'evaluation',
};

/** Formats the current phase. Copies and features can take hours on a large dataset, so they show a percentage. */
function nowText({ phase, phaseRatio, outlook }: CoordinatorProgress): string | undefined {
  const percent = outlook && `${Math.floor((100 * outlook.samplesDone) / Math.max(1, outlook.samplesPlanned))}%`;
  if (outlook?.action === 'preprocessed') return `copies ${percent}`;
  if (outlook?.action === 'scored') return `probes ${outlook.samplesDone}/${outlook.samplesPlanned}`;
  if (outlook?.operation === 'Searching') return `search ${percent}`;
  if (outlook?.operation === 'Validating') return `validation ${percent}`;
  if (outlook?.operation === 'Exporting') return 'export';
  if (outlook?.operation === 'Testing') return 'test';
  const text = phaseTexts[phase];
  return phase === 'features' ? `${text} ${Math.floor(100 * phaseRatio)}%` : text;
}

/** A duration as in 45s, 12m, 1h20m. */
export function timeText(seconds: number): string {
  if (seconds < 60) return `${seconds}s`;
  const minutes = Math.round(seconds / 60);
  const [hours, rest] = [Math.floor(minutes / 60), minutes % 60];
  return hours === 0 ? `${minutes}m` : `${hours}h${rest === 0 ? '' : `${rest}m`}`;
}

function resultOf({ job, coordinator }: Facts, outcome: Outcome | null): FineTuneJobStatus['result'] {
  if (job.status?.result) return job.status.result;
  const { weightsDigest = '', progress } = coordinator.reported ?? {};
  if (outcome?.type !== 'Complete' || weightsDigest === '') return undefined;
  const testMetrics = Object.entries(progress?.metrics ?? {}).filter(([name]) => name.startsWith('test'));
  const metrics = Object.fromEntries(testMetrics.map(([name, value]) => [name, value.toFixed(digits)]));
  return { weightsDigest, uri: resultUri(job), metrics };
}

function servingOf({ job, coordinator }: Facts): FineTuneJobStatus['serving'] {
  const { serving } = coordinator.reported ?? {};
  if (!serving) return job.status?.serving;
  return { served: serving.isServed ? job.metadata.name : serving.before, message: servingText(serving) };
}
