// Builds the user-facing job status from the stored state and the trainers' latest heartbeats. Heartbeats supply the
// fast-changing values and affect no decision.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { epochsOf, stepsInEpoch, totalSteps } from '@thaw/common/job/job-plan.ts';
import { namedMetricsIn } from '@thaw/common/results/metric-text.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { countUnfinished } from '../extraction/chunks.ts';
import { wantedNow } from '../membership/choose-members.ts';
import { usableTrainers } from '../membership/group-size.ts';
import { scoreAtPause } from '../pauses/pause-point.ts';
import { servingOf } from '../state/accepted-stages.ts';
import type { JobState } from '../state/state.ts';
import { isDone } from '../state/state.ts';
import { remainingSeconds, totalPassSeconds } from './remaining-time.ts';

export function jobStatus(
  state: JobState,
  heartbeats: readonly Heartbeat__Output[],
  now: number,
): Omit<JobStatus__Output, 'advice' | 'slowExchange'> {
  const { uid, plan, phase, reason, failure, generation, members, idle } = state;
  const serving = phase === 'Succeeded' ? servingOf(state) : null;
  return {
    uid,
    name: plan.name,
    state: phase,
    reason: failure?.code ?? reason,
    message: failure?.message ?? reason,
    jobDigest: plan.jobDigest,
    generation: generation?.number ?? 0,
    trainersReady: members.filter(({ ready }) => ready).length,
    trainersWanted: wantedNow(state),
    trainersAsked: state.wanted,
    trainersMax: usableTrainers(state),
    guests: members.filter(({ ready, isGuest }) => ready && isGuest).length,
    ...(idle && !isDone(state) && { idle: { trainers: idle.members.length, reason: idle.reason } }),
    progress: jobProgress(state, heartbeats, now),
    weightsDigest: state.result?.weightsDigest ?? '',
    trainerNeeds: null,
    standing: scoreAtPause(state),
    serving: serving && { isServed: serving.isServed, reason: serving.reason, before: serving.before?.run ?? '' },
  };
}

export function jobProgress(
  state: JobState,
  heartbeats: readonly Heartbeat__Output[],
  now: number,
): JobProgress__Output {
  const { plan, cursor } = state;
  const stagePlan = plan.stages[cursor.stage];
  const stage = state.stages.at(-1);
  const step = currentStep(state, heartbeats);
  const slowestBeat = slowest(heartbeats);
  // A trainer that has its features waits for those that compute theirs.
  const awaited = heartbeats.find((beat) => beat.step === slowestBeat?.step && isInPass(beat)) ?? slowestBeat;
  const validation = lastValidation(state);
  const ratio = doneRatio(state, step);
  const latest = metricsBySplit(state, heartbeats);
  const samplesPerSecond = state.phase === 'Training' ? (slowestBeat?.samplesPerSecond ?? 0) : 0;
  const { unit, ofSample } = plan.pace ?? { unit: 'samples', ofSample: 1 };
  const passes = heartbeats.filter(isInPass).map((beat) => ({ beat, seconds: totalPassSeconds(state, beat) }));
  const passSeconds = Math.max(0, ...passes.map(({ seconds }) => seconds));
  const passLeft = Math.max(0, ...passes.map(({ beat, seconds }) => seconds - beat.phaseSeconds));
  const phaseLeft = Math.max(passLeft, ...heartbeats.map((beat) => (isInPass(beat) ? 0 : phaseRemaining(beat))));
  // A language model is tested before its first stage.
  const isPassAhead = stage === undefined || (passes.length === 0 && stage.epochsDone === 0 && isBeforeWork(awaited));
  const waitedSeconds = (now - (stage ?? state).startedAt) / 1000;
  const { betweenSeconds } = cursor;
  const stepSeconds = slowestBeat?.stepSeconds ?? 0;
  const reached = { step, stepSeconds, ratio, passSeconds, isPassAhead, waitedSeconds, betweenSeconds };
  const trainingSecondsLeft = remainingSeconds(state, reached);
  return {
    stage: cursor.stage,
    stages: plan.stages.length,
    stageName: stagePlan?.name ?? '',
    epochInStage: cursor.epochInStage,
    epochsInStage: stagePlan ? epochsOf(stagePlan) : 0,
    step,
    stepInEpoch: Math.max(0, step - epochStart(state) + 1),
    stepsInEpoch: stagePlan ? stepsInEpoch(stagePlan, cursor.epochInStage) : 0,
    phase: awaited?.phase ?? '',
    phaseDone: heartbeats.reduce((sum, { done }) => sum + done, 0),
    phaseTotal: heartbeats.reduce((sum, { total }) => sum + total, 0),
    ...passProgress(state),
    phaseRemainingSeconds: phaseLeft,
    loss: latest.train.loss ?? 0,
    accuracy: latest.train.accuracy ?? 0,
    hasValidation: validation !== null,
    validationLoss: validation?.loss ?? 0,
    validationAccuracy: validation?.accuracy ?? 0,
    learningRate: currentSlowestBeat(state, heartbeats)?.learningRate ?? stage?.epochs.at(-1)?.learningRate ?? 0,
    samplesPerSecond,
    pace: samplesPerSecond * ofSample,
    paceUnit: unit,
    // Training steps start only after the feature pass.
    remainingSeconds: trainingSecondsLeft + passLeft,
    ratio,
    metrics: { ...latest.train, ...withSplitPrefix('validation', latest), ...withSplitPrefix('test', latest) },
  };
}

/** The progress of the extraction pass in samples. It counts stored chunks, so it never falls when trainers change. */
function passProgress({ directive, chunks, plan }: JobState): Partial<JobProgress__Output> {
  if (directive?.work.kind !== 'pass' || !chunks || !plan.chunks) return {};
  const phaseTotal = sumOf(splitNames.map((split) => (plan.windows ?? plan.samples)[split]));
  return {
    phase: 'features',
    phaseDone: Math.round(phaseTotal * (1 - countUnfinished(chunks) / plan.chunks)),
    phaseTotal,
  };
}

/** Whether the trainers have yet to start computing features. */
function isBeforeWork(slowestBeat: Heartbeat__Output | null): boolean {
  return slowestBeat === null || ['', 'loading', 'idle'].includes(slowestBeat.phase);
}

/** Whether a trainer computes the features of its first pass. */
function isInPass({ phase, done, total }: Heartbeat__Output): boolean {
  return phase === 'features' && done < total;
}

/** Remaining seconds of a trainer's current phase, at its throughput so far. */
function phaseRemaining({ done, total, phaseSeconds }: Heartbeat__Output): number {
  return done > 0 && done < total ? (phaseSeconds / done) * (total - done) : 0;
}

export type MetricsBySplit = Readonly<
  Record<'train' | 'validation' | 'test' | 'retention', Readonly<Record<string, number>>>
>;

/**
 * Metrics by split and name. Training metrics are from the last step or epoch, the others from the last evaluation. A
 * split that has not been evaluated is empty.
 */
export function metricsBySplit(state: JobState, heartbeats: readonly Heartbeat__Output[]): MetricsBySplit {
  const epochs = state.stages.flatMap((stage) => stage.epochs);
  return {
    train: currentSlowestBeat(state, heartbeats)?.metrics ?? byName(state.stages.at(-1)?.epochs.at(-1)),
    validation: byName(lastValidation(state)),
    test: byName(state.test),
    retention: { ...epochs.findLast(({ retention }) => retention !== undefined)?.retention },
  };
}

function byName(latest: object | null | undefined): Readonly<Record<string, number>> {
  return Object.fromEntries(namedMetricsIn(latest ?? {}).map(({ name, value }) => [name, value]));
}

/** Prefixes metric names with their split, as in `validationMacroF1`. */
function withSplitPrefix(set: 'validation' | 'test', latest: MetricsBySplit): Readonly<Record<string, number>> {
  const nameOf = (metric: string): string => `${set}${metric.charAt(0).toUpperCase()}${metric.slice(1)}`;
  return Object.fromEntries(Object.entries(latest[set]).map(([metric, value]) => [nameOf(metric), value]));
}

/** The slowest trainer's heartbeat, once it refers to the steps that are being trained. */
function currentSlowestBeat(
  { phase, cursor }: JobState,
  heartbeats: readonly Heartbeat__Output[],
): Heartbeat__Output | null {
  const slowestBeat = slowest(heartbeats);
  return phase === 'Training' &&
    slowestBeat !== null &&
    slowestBeat.step >= cursor.step &&
    (slowestBeat.metrics.loss ?? 0) > 0
    ? slowestBeat
    : null;
}

/** The last step that any trainer has applied, within the current directive. */
function currentStep({ cursor, directive }: JobState, heartbeats: readonly Heartbeat__Output[]): number {
  const last = directive && 'train' in directive.work ? directive.work.train.lastStep : cursor.step;
  return Math.min(last, Math.max(cursor.step, ...heartbeats.map(({ step }) => step)));
}

/** First step of the epoch that the cursor is in; only a stage's last epoch may be short. */
export function epochStart({ cursor, plan }: JobState): number {
  const stage = plan.stages[cursor.stage];
  return cursor.stageFirstStep + cursor.epochInStage * (stage?.stepsPerEpoch ?? 0);
}

/** The trainer that the others wait for. */
function slowest(heartbeats: readonly Heartbeat__Output[]): Heartbeat__Output | null {
  return heartbeats.reduce<Heartbeat__Output | null>(
    (least, one) => (!least || one.step < least.step ? one : least),
    null,
  );
}

function lastValidation({ stages }: JobState) {
  const evaluated = stages.flatMap(({ epochs }) => epochs).filter(({ validation }) => validation !== null);
  return evaluated.at(-1)?.validation ?? null;
}

/** Share of the job that is done, from 0 to 1. Finished stages count in full, even when they ended early. */
function doneRatio(state: JobState, step: number): number {
  const { plan, cursor, phase } = state;
  if (phase === 'Succeeded' || phase === 'Exporting' || state.test) return 1;
  if (state.stages.length === 0) return 0;
  const before = plan.stages.slice(0, cursor.stage).reduce((sum, { steps }) => sum + steps, 0);
  return Math.min(1, (before + step - cursor.stageFirstStep + 1) / totalSteps(plan));
}
