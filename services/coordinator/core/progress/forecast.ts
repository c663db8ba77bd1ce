// The job's one model of progress: the time that its remaining work takes at the measured rates. The time left, the
// percentage and the gain from more trainers all follow from it.

import { sumOf } from '@thaw/common/data/sum.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { searchStepOf } from '../extraction/head-search.ts';
import { isPassDue } from '../membership/group-size.ts';
import { isTerminal, type JobState, type StoredProgress } from '../state/state.ts';
import { noPace, type Pace } from './pace.ts';
import { countedChunks, evaluating, isFilling, type Position, positionOf, samplesPerStep } from './position.ts';
import { availableTrainers, type PartTimes, partTimes } from './remaining-time.ts';

type Beats = readonly Heartbeat__Output[];

export interface Forecast {
  readonly position: Position;
  /** The time of each part. That of the features is measured, as soon as that is possible. */
  readonly parts: PartTimes;
  /** The rest of the current stage's feature extraction, and of the whole job. */
  readonly featureSecondsLeft: number;
  readonly secondsLeft: number;
  /** The measured time of a step in the current stage; 0 until one has finished. */
  readonly stepSeconds: number;
  /** The samples per second of the running evaluation; 0 until it is measured. */
  readonly evaluationRate: number;
}

/** An export that overruns its estimate is still not over. */
const exportSecondsMin = 1;

/** `now` is wall time in milliseconds. */
export function forecast(state: JobState, beats: Beats, now: number, pace: Pace = noPace): Forecast {
  const position = positionOf(state, beats);
  const [{ betweenSeconds }, slowStep] = [state.cursor, warmupStep(state)];
  // A new trainer group has no mean yet.
  const stepSeconds =
    pace.stepSeconds || Math.max(0, ...beats.map((beat) => (beat.step > slowStep ? beat.stepSeconds : 0)));
  const firstStepSeconds = beats.find(({ step }) => step === slowStep && step === position.step)?.stepSeconds;
  const estimated = partTimes(state, { ...pace, ...position, stepSeconds, firstStepSeconds, betweenSeconds });
  const measured = isPassDue(state) ? measuredPass(state, beats, { ...pace, ...position }) : measuredFill(state, beats);
  // A finished extraction took no longer than was spent on it, however far off its estimate is.
  const spent = position.extracted === 1 ? state.activitySeconds?.features : undefined;
  const features = measured?.whole ?? Math.min(estimated.features, spent ?? estimated.features);
  const parts = { ...estimated, isKnown: estimated.isKnown || measured !== null, features };
  const featureSecondsLeft = measured?.left ?? parts.features * (1 - position.extracted);
  const probeLeft = state.stages.length === 0 ? Math.max(0, parts.probe - (now - state.startedAt) / 1000) : 0;
  const exportLeft = Math.max(exportSecondsMin, parts.export - (state.activitySeconds?.export ?? 0));
  const { seconds: stageLeft = 0, stepSeconds: stepCost = 0 } = parts.stages[state.cursor.stage] ?? {};
  const stepDone = position.operation === 'Training' ? Math.min(pace.secondsInStep, stepCost, stageLeft) : 0;
  const left =
    probeLeft +
    featureSecondsLeft +
    (sumOf(parts.stages.map(({ seconds }) => seconds)) - stepDone) +
    testSecondsLeft(state, beats, { parts, position }) +
    exportLeft;
  return {
    position,
    parts,
    featureSecondsLeft,
    secondsLeft: isTerminal(state) ? 0 : left,
    stepSeconds: stepSeconds || (firstStepSeconds ?? 0),
    evaluationRate: sumOf(evaluating(state, beats).map(({ done, phaseSeconds }) => done && done / phaseSeconds)),
  };
}

/** The first step of a stage or of a trainer group includes loading and compilation, so it does not show the speed. */
export function warmupStep({ cursor, generation }: JobState): number {
  return Math.max(cursor.stageFirstStep, generation?.firstStep ?? 0);
}

interface FeatureTime {
  readonly whole: number;
  readonly left: number;
}

function measuredPass(
  state: JobState,
  beats: Beats,
  { rowsPerSecond, extracted, extractedSamples }: Pace & Position,
): FeatureTime | null {
  const usages = beats.flatMap(({ usage }) => usage ?? []);
  // The chunks of a head search cover only a subset of the samples.
  const rows = searchStepOf(state)
    ? extractedSamples
    : countedChunks(state) * Math.max(0, ...usages.map(({ chunkRows }) => chunkRows));
  if (rows === 0 || rowsPerSecond === 0) return null;
  const rowsLeft = rows * (1 - extracted) - sumOf(usages.map(({ unreportedRows }) => unreportedRows));
  const rate = rowsPerSecond * availableTrainers(state);
  return { whole: rows / rate, left: Math.max(0, rowsLeft) / rate };
}

/** Each trainer fills its own cache, so the slowest one determines the time. */
function measuredFill({ directive }: JobState, beats: Beats): FeatureTime | null {
  const filling = directive?.work.kind === 'train' ? beats.filter((beat) => isFilling(beat) && beat.done > 0) : [];
  if (filling.length === 0) return null;
  return {
    whole: Math.max(...filling.map(({ phaseSeconds, done, total }) => (phaseSeconds / done) * total)),
    left: Math.max(...filling.map(phaseSecondsLeft)),
  };
}

function testSecondsLeft(
  state: JobState,
  beats: Beats,
  { parts, position }: Pick<Forecast, 'parts' | 'position'>,
): number {
  const planned = parts.test * (1 - position.tested);
  if (position.operation !== 'Testing') return planned;
  const running = Math.max(0, ...[...evaluating(state, beats), ...beats.filter(isFilling)].map(phaseSecondsLeft));
  // The test follows the calibration and the test of a served model.
  return position.tested === 0 ? running + planned : running || Math.min(planned, exportSecondsMin);
}

/** Remaining seconds of a trainer's current phase, at its throughput so far. 0 if unknown. */
export function phaseSecondsLeft({ done, total, phaseSeconds }: Heartbeat__Output): number {
  return done > 0 && done < total ? (phaseSeconds / done) * (total - done) : 0;
}

export const noProgress: StoredProgress = { ratio: 0, features: 0, trainedSamples: 0, tested: 0 };

/**
 * Advances the job's ratio by the work that is new since `state.progress`: the rest of the ratio shrinks by the factor by
 * which that work has shortened the time left. Repeated work is not new, and a changed estimate is no work, so the ratio
 * neither falls nor jumps when trainers come and go.
 */
export function advanceProgress(state: JobState, { position, parts, secondsLeft }: Forecast): StoredProgress {
  const { progress: before = noProgress, cursor, plan, stages } = state;
  if (isTerminal(state)) return state.phase === 'Succeeded' ? { ...before, ratio: 1 } : before;
  if (stages.length === 0) return before;
  const features = Math.max(before.features, cursor.stage + position.extracted);
  const trainedSamples = Math.max(before.trainedSamples, position.trainedSamples);
  const tested = Math.max(before.tested, position.tested);
  let stageStart = 0;
  const training = position.trainedByStage.map((samples, stage) => {
    const newSamples = Math.max(0, stageStart + samples - Math.max(stageStart, before.trainedSamples));
    stageStart += samples;
    return (newSamples / samplesPerStep(plan, stage)) * (parts.stages[stage]?.stepSeconds ?? 0);
  });
  const seconds =
    (features - Math.max(before.features, cursor.stage)) * parts.features +
    sumOf(training) +
    (tested - before.tested) * parts.test;
  // A stored NaN would stay for good.
  const ratio = before.ratio + (1 - before.ratio) * (seconds / (seconds + secondsLeft) || 0);
  return { ratio, features, trainedSamples, tested };
}
