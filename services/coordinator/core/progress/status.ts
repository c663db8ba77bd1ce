// Builds the user-facing job status from the stored state and the trainers' latest heartbeats. Heartbeats supply the
// fast-changing values and affect no decision.

import { correctionText } from '@thaw/job/corrections.ts';
import type { EarlierJob, JobPlan } from '@thaw/job/job-plan.ts';
import { epochsOf, stepsInEpoch } from '@thaw/job/job-plan.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobOutlook__Output } from '@thaw/proto/gen/thaw/v1/JobOutlook.ts';
import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { leakOf, namedMetricsIn } from '@thaw/results/metric-text.ts';
import { wantedNow } from '../membership/choose-members.ts';
import { usableTrainers } from '../membership/group-size.ts';
import { scoreAtPause } from '../pauses/pause-point.ts';
import { dueStages, servingOf } from '../state/accepted-stages.ts';
import { isDone, type JobState } from '../state/state.ts';
import { advanceProgress, type Forecast, forecast, phaseSecondsLeft } from './forecast.ts';
import { jobOutlook, type Observations } from './outlook.ts';
import { noPace } from './pace.ts';
import { epochStart, isFilling } from './position.ts';

const nothingObserved: Observations = {
  pace: noPace,
  isWaitingForBucket: false,
  limits: { max: 0, startSeconds: 0, isOneMachine: false },
  doubledStepShare: null,
};

export function jobStatus(
  state: JobState,
  heartbeats: readonly Heartbeat__Output[],
  now: number,
  observed = nothingObserved,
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
    faults: (state.faults ?? []).map(({ trainer, node, code, message }) => ({ trainer, node, code, message })),
    progress: jobProgress(state, heartbeats, now, observed),
    weightsDigest: state.result?.weightsDigest ?? '',
    trainerNeeds: null,
    ...(plan.earlierJob && { earlierJob: earlierJobStatus(plan.earlierJob, plan) }),
    standing: scoreAtPause(state),
    serving: serving && { isServed: serving.isServed, reason: serving.reason, before: serving.before?.run ?? '' },
  };
}

function earlierJobStatus({ isResumed, step, notes }: EarlierJob, { corrections = [] }: JobPlan) {
  const position = step ? `step ${step}` : 'its cached stages';
  const verdict = isResumed ? `continues the earlier job with this name after ${position}` : 'starts over';
  return { isResumed, message: [verdict, ...corrections.map(correctionText), ...notes].join('; ') };
}

export function jobProgress(
  state: JobState,
  heartbeats: readonly Heartbeat__Output[],
  now: number,
  observed = nothingObserved,
): JobProgress__Output {
  const { plan, cursor } = state;
  const stagePlan = plan.stages[cursor.stage];
  const stage = state.stages.at(-1);
  const expected = forecast(state, heartbeats, now, observed.pace);
  const outlook = jobOutlook(state, expected, observed);
  const { step } = expected.position;
  const slowestBeat = slowest(heartbeats);
  // A trainer that has its features waits for those that compute theirs.
  const awaited = heartbeats.find((beat) => beat.step === slowestBeat?.step && isFilling(beat)) ?? slowestBeat;
  const validation = lastValidation(state);
  const latest = metricsBySplit(state, heartbeats);
  const test = { ...latest.test, ...(state.test && leakOf(state.test)) };
  const isStepping = expected.position.operation === 'Training' && state.phase === 'Training';
  const samplesPerSecond = (isStepping && stageBeat(state, heartbeats)?.samplesPerSecond) || 0;
  const { unit, ofSample } = plan.pace ?? { unit: 'samples', ofSample: 1 };
  return {
    stage: cursor.stage,
    stages: dueStages(state).length,
    stageName: stagePlan?.name ?? '',
    epochInStage: cursor.epochInStage,
    epochsInStage: stagePlan ? epochsOf(stagePlan) : 0,
    step,
    stepInEpoch: Math.max(0, step - epochStart(state) + 1),
    stepsInEpoch: stagePlan ? stepsInEpoch(stagePlan, cursor.epochInStage) : 0,
    phase: awaited?.phase ?? '',
    phaseDone: heartbeats.reduce((sum, { done }) => sum + done, 0),
    phaseTotal: heartbeats.reduce((sum, { total }) => sum + total, 0),
    phaseRemainingSeconds: Math.max(0, ...heartbeats.map(phaseSecondsLeft)),
    ...countedPhase(state, expected, outlook, awaited?.phase),
    loss: latest.train.loss ?? 0,
    accuracy: latest.train.accuracy ?? 0,
    hasValidation: validation !== null,
    validationLoss: validation?.loss ?? 0,
    validationAccuracy: validation?.accuracy ?? 0,
    learningRate: currentSlowestBeat(state, heartbeats)?.learningRate ?? stage?.epochs.at(-1)?.learningRate ?? 0,
    samplesPerSecond,
    pace: samplesPerSecond * ofSample,
    paceUnit: unit,
    remainingSeconds: expected.parts.isKnown ? expected.secondsLeft : 0,
    // Only the stored ratio is shown, so that it does not fall when another coordinator takes over.
    ratio: (state.progress ?? advanceProgress(state, expected)).ratio,
    outlook,
    metrics: {
      ...latest.train,
      ...withSplitPrefix('validation', latest),
      ...withSplitPrefix('test', { ...latest, test }),
    },
  };
}

/** The coordinator counts a pass and an evaluation itself, because a heartbeat covers only a trainer's current part. */
function countedPhase(
  state: JobState,
  { position, parts, featureSecondsLeft }: Forecast,
  { action, samplesDone, samplesPlanned, samplesPerSecond }: JobOutlook__Output,
  trainerPhase: string | undefined,
): Partial<JobProgress__Output> {
  const counts = { phaseDone: samplesDone, phaseTotal: samplesPlanned };
  if (state.directive?.work.kind === 'pass') {
    const searchSecondsLeft = samplesPerSecond && (samplesPlanned - samplesDone) / samplesPerSecond;
    const phaseRemainingSeconds = position.operation === 'Searching' ? searchSecondsLeft : featureSecondsLeft;
    return { phase: 'features', ...counts, phaseRemainingSeconds };
  }
  const isCounted = action === 'validated' || (action === 'tested' && position.tested > 0);
  if (isCounted && trainerPhase !== 'features' && trainerPhase !== 'loading') return { phase: 'evaluate', ...counts };
  return position.operation === 'Training' && parts.isKnown
    ? { phaseRemainingSeconds: parts.stages[state.cursor.stage]?.seconds ?? 0 }
    : {};
}

export type MetricsBySplit = Readonly<
  Record<'train' | 'smoothed' | 'validation' | 'subset' | 'test' | 'retention', Readonly<Record<string, number>>>
>;

/**
 * Metrics by split and name. Training metrics are from the last step or epoch, the others from the last evaluation. A
 * split that has not been evaluated is empty.
 */
export function metricsBySplit(state: JobState, heartbeats: readonly Heartbeat__Output[]): MetricsBySplit {
  const epochs = state.stages.flatMap((stage) => stage.epochs);
  const beat = currentSlowestBeat(state, heartbeats);
  const train = beat?.metrics ?? byName(state.stages.at(-1)?.epochs.at(-1));
  // The average is also that of the last steps while an epoch is validated.
  const smoothedLoss = (beat ?? stageBeat(state, heartbeats))?.smoothedLoss ?? train.loss;
  return {
    train,
    smoothed: smoothedLoss === undefined ? {} : { loss: smoothedLoss },
    validation: byName(lastValidation(state)),
    subset: byName(state.stages.at(-1)?.subset?.latest),
    test: byName(state.test?.count ? state.test : null),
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
function currentSlowestBeat(state: JobState, heartbeats: readonly Heartbeat__Output[]): Heartbeat__Output | null {
  const [{ phase, cursor }, slowestBeat] = [state, stageBeat(state, heartbeats)];
  return phase === 'Training' &&
    slowestBeat !== null &&
    slowestBeat.step >= cursor.step &&
    (slowestBeat.metrics.loss ?? 0) > 0
    ? slowestBeat
    : null;
}

/** Null before the stage's first step, when a heartbeat still has the values of the stage or the attempt before it. */
function stageBeat({ cursor }: JobState, heartbeats: readonly Heartbeat__Output[]): Heartbeat__Output | null {
  const beat = slowest(heartbeats);
  return beat && beat.step >= cursor.stageFirstStep ? beat : null;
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
