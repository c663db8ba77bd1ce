// Detects that the exchange takes most of a step, and finds the remedies: local steps or fewer trainers.

import type { TaskName } from '@thaw/common/task-names.ts';
import { defaultShards } from '@thaw/job/schema/data.ts';
import type { SlowExchange__Output } from '@thaw/proto/gen/thaw/v1/SlowExchange.ts';
import { adviseLocalSteps, savedShareMin } from '@thaw/schedule/local-steps-advice.ts';
import { exchangesPerStep } from '@thaw/schedule/step-time.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { isTerminal, type JobState } from '../state/state.ts';
import { type ScalingLimits, type StepBeat, type Steps, stepModel, stepTimeParts } from './scale-advice.ts';

export interface RunningStage extends Steps {
  readonly name: string;
  readonly task: TaskName;
  readonly stepsPerEpoch: number;
  /** Such a stage gets no advice to take local steps, however slow the exchange is. */
  readonly prefersSynchronousSteps: boolean;
  /** The steps that the stage is expected to take with early stopping: in all, and from now on. */
  readonly expectedSteps: number;
  readonly expectedLeft: number;
  /** Time since the stage started, including its feature extraction. */
  readonly elapsedSeconds: number;
}

/** The exchange is slow if it takes more than this share of a step. */
const slowShareMin = 0.5;
/** A remedy that saves less on the rest of the stage is not worth a warning. */
const savedSecondsMin = 30;

/** The exchange's share of a step. Waiting for a slower trainer counts as that trainer's compute time. */
export function exchangeShare(beats: readonly StepBeat[]): number {
  const [computeSeconds, exchangeSeconds] = stepTimeParts(beats);
  return exchangeSeconds / (computeSeconds + exchangeSeconds);
}

/** Null if the exchange is not slow, or if no remedy would shorten the stage noticeably. */
export function findSlowExchange(
  beats: readonly StepBeat[],
  { min, isOneMachine }: Pick<ScalingLimits, 'min' | 'isOneMachine'>,
  stage: RunningStage,
): SlowExchange__Output | null {
  const share = exchangeShare(beats);
  if (beats.length === 1 || share <= slowShareMin) return null;
  const [computeSeconds, exchangeSeconds] = stepTimeParts(beats);
  const stepSeconds = computeSeconds + exchangeSeconds;
  const stageSeconds = stage.elapsedSeconds + stage.expectedLeft * stepSeconds;
  const pays = (seconds: number): boolean =>
    stage.expectedLeft * (stepSeconds - seconds) >= Math.max(savedSecondsMin, savedShareMin * stageSeconds);

  const roundSeconds = exchangeSeconds / stage.exchangesPerStep;
  const costs = { ...stage, steps: stage.expectedSteps, computeSeconds, exchangeSeconds: roundSeconds };
  const advised = adviseLocalSteps(costs).localSteps;
  const advisedSeconds = computeSeconds + roundSeconds * exchangesPerStep(stage.stepsPerEpoch, advised);
  // On many shards, longer rounds than the default for large datasets cost accuracy (ADR 28).
  const keepsRounds = stage.prefersSynchronousSteps || (stage.shards > defaultShards && stage.exchangesPerStep < 1);
  const localSteps = !keepsRounds && pays(advisedSeconds) ? advised : 0;

  const stepSecondsWith = stepModel(beats, stage, isOneMachine);
  const fewer = Array.from({ length: Math.max(0, beats.length - min) }, (_, i) => min + i);
  const [fastest = 0] = fewer
    .filter((count) => pays(stepSecondsWith(count)))
    .sort((a, b) => stepSecondsWith(a) - stepSecondsWith(b));
  return localSteps > 0 || fastest > 0 ? { stage: stage.name, share, localSteps, trainers: fastest } : null;
}

/** Logs the job's first slow exchange. */
export function onSlowExchange(state: JobState, now: number, found: SlowExchange__Output): Decision {
  if (state.hasSlowExchangeLogged || isTerminal(state)) return { state, effects: [] };
  const { stage: name, share, localSteps, trainers } = found;
  const entry = { kind: 'slowExchange', stage: state.cursor.stage, name, share, localSteps, trainers } as const;
  return { state: record({ ...state, hasSlowExchangeLogged: true }, now, entry), effects: [] };
}
