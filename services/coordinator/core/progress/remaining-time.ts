// Estimates the time of each part of a job. Step times are extrapolated from the newest measured stage with the plan's
// cost estimates, because a later stage can be much more expensive. Until a step is measured, the speed of the frozen
// layers calibrates those estimates.

import { sumOf } from '@thaw/common/data/sum.ts';
import { type EstimatedTimes, epochsOf, type JobPlan, type StagePlan, totalSteps } from '@thaw/job/job-plan.ts';
import { stageShards } from '@thaw/schedule/resolved-stage.ts';
import { computeSeconds, extrapolateStep } from '@thaw/schedule/step-time.ts';
import { dueStages } from '../state/accepted-stages.ts';
import type { StageRecord } from '../state/stage-record.ts';
import type { JobState } from '../state/state.ts';
import { likelySteps, type StepsOf } from './likely-end.ts';

type TimedPlan = Pick<JobPlan, 'stages' | 'shards' | 'replicas' | 'usualTimes' | 'engineTimes' | 'chunks'>;

export interface TimedState extends Pick<JobState, 'stages'>, Partial<Pick<JobState, 'generation' | 'idle'>> {
  readonly plan: TimedPlan;
}

export interface Measurements {
  /** The fraction of the job's maximum steps that is done. */
  readonly stepShare: number;
  /** The mean time of the latest steps of the current stage; 0 if there are none. */
  readonly stepSeconds: number;
  /** The time of the first step of the stage or trainer group, while it is the only one. It may include compilation, so it is an upper bound. */
  readonly firstStepSeconds?: number | undefined;
  /** The frozen layers' compute time for one row of the first stage; 0 if none was computed. */
  readonly computeSecondsPerRow: number;
  /** Time to validate and store an epoch. Absent until measured. */
  readonly betweenSeconds?: number | undefined;
}

/** Seconds on the current trainers. */
export interface PartTimes {
  /** False if there are neither estimates nor measured steps, so that the times are placeholders. */
  readonly isKnown: boolean;
  /** The whole determinism check, the whole feature extraction of the current stage, the test and the export. */
  readonly probe: number;
  readonly features: number;
  readonly test: number;
  readonly export: number;
  /** The rest of each stage, including the features of later stages. */
  readonly stages: readonly StageTime[];
}

export interface StageTime {
  readonly seconds: number;
  /** The part of `seconds` that trainers divide among themselves. */
  readonly parallelSeconds: number;
  /** One step with its share of an epoch's validation. */
  readonly stepSeconds: number;
}

/** Overheads until they are measured: storing an epoch, and a step's gradient exchange and feature reads. */
const defaultEpochSeconds = 0.1;
const defaultStepSeconds = 0.02;

export function partTimes(state: TimedState, measured: Measurements, stepsOf: StepsOf = likelySteps): PartTimes {
  const { plan, stages } = state;
  const estimated = plan.usualTimes ?? plan.engineTimes;
  const times: EstimatedTimes = estimated ?? { stages: [], testSeconds: 0 };
  const current = Math.max(0, stages.length - 1);
  const trainers = availableTrainers(state);
  const step = measuredStep(stages, measured.stepSeconds);
  const { firstStepSeconds: first = 0 } = measured;
  const modelOf = (known: MeasuredStep | null) => calibrate(state, times, { ...measured, step: known });
  const isFasterThanModeled = first > 0 && first < modelOf(step).stepOf(current);
  const { slowdown, computing, stepOf } = modelOf(isFasterThanModeled ? { stage: current, seconds: first } : step);
  const shared = (seconds = 0): number => (slowdown * seconds) / Math.min(trainers, plan.shards);
  // The extraction pass includes the test set.
  const testSeconds = plan.chunks === undefined ? times.testSeconds : (times.cachedTestSeconds ?? times.testSeconds);
  const passSeconds = (times.stages[current]?.passSeconds ?? 0) + (current === 0 ? times.testSeconds - testSeconds : 0);
  const validationOf = (stage: number): number => shared(times.stages[stage]?.validationSeconds);
  const between = (measured.betweenSeconds ?? validationOf(current) + defaultEpochSeconds) - validationOf(current);
  const stageTime = (left: number, stage: number): StageTime => {
    const stagePlan = plan.stages[stage] as StagePlan;
    const steps = stepsOf({ plan: stagePlan, left, isFirst: stage === 0, record: stages[stage] });
    const epochEnd = stage === current ? between + validationOf(stage) : Math.max(0, between) + validationOf(stage);
    const pass = stage > current ? shared(times.stages[stage]?.passSeconds) : 0;
    return {
      seconds: pass + steps * stepOf(stage) + epochsOf({ ...stagePlan, steps }) * epochEnd,
      parallelSeconds: pass + steps * Math.min(stepOf(stage), computing(stage)),
      stepSeconds: stepOf(stage) + epochEnd / stagePlan.stepsPerEpoch,
    };
  };
  return {
    isKnown: estimated !== undefined || step !== null,
    probe: times.probeSeconds ?? 0,
    features: Math.max(slowdown * passSeconds, current === 0 ? (times.inputSeconds ?? 0) : 0) / trainers,
    test: shared(testSeconds),
    export: times.exportSeconds ?? 0,
    stages: stepsLeft({ stages: dueStages(state) }, current, measured.stepShare).map(stageTime),
  };
}

/** Maximum duration of a job on typical CPUs in seconds, or null without time estimates. */
export function maxJobSeconds(plan: TimedPlan): number | null {
  if (!plan.usualTimes) return null;
  const nothing = { stepShare: 0, stepSeconds: 0, computeSecondsPerRow: 0 };
  const times = partTimes({ plan, stages: [] }, nothing, ({ left }) => left);
  return times.probe + times.features + sumOf(times.stages.map(({ seconds }) => seconds)) + times.test + times.export;
}

/** The trainers that work or are idle. Before there are any, the job's replicas. */
export function availableTrainers({ plan, generation, idle }: TimedState): number {
  return (generation?.members.length ?? 0) + (idle?.members.length ?? 0) || plan.replicas;
}

/** Upper bound on the remaining steps of each stage. */
export function stepsLeft(plan: Pick<JobPlan, 'stages'>, current: number, stepShare: number): number[] {
  const toCome = plan.stages.map(({ steps }, stage) => (stage > current && stepShare < 1 ? steps : 0));
  toCome[current] = Math.max(0, Math.round(totalSteps(plan) * (1 - stepShare)) - sumOf(toCome));
  return toCome;
}

/** The newest measured time of a step. The steps to come may belong to another stage. */
interface MeasuredStep {
  readonly stage: number;
  readonly seconds: number;
}

/** Finished epochs give the better mean, unless they are so long that the trainers may have changed since. */
const recentEpochSecondsMax = 20;

function measuredStep(stages: readonly StageRecord[], stepSeconds: number): MeasuredStep | null {
  const { epochs = [], endedAt = 0 } = stages.at(-1) ?? {};
  const hasRecentEpochs = epochs.length >= 2 && (epochs.at(-1)?.trainSeconds ?? 0) <= recentEpochSecondsMax;
  if (endedAt === null && !hasRecentEpochs && stepSeconds > 0)
    return { stage: stages.length - 1, seconds: stepSeconds };
  const seconds = stages.map((stage) => (stage.reused === null ? secondsPerStep(stage) : 0));
  const stage = seconds.findLastIndex((one) => one > 0);
  return stage >= 0 ? { stage, seconds: seconds[stage] as number } : null;
}

/** Scales the plan's estimates for one typical trainer to the actual trainers. */
function calibrate(
  state: TimedState,
  times: EstimatedTimes,
  { step, computeSecondsPerRow }: { readonly step: MeasuredStep | null; readonly computeSecondsPerRow: number },
) {
  const { plan, stages, generation } = state;
  const trainersOf = (stage: number) =>
    (stage < stages.length && generation?.members.length) || availableTrainers(state);
  const usual = (stage: number): number =>
    computeSeconds(
      times.stages[stage] ?? { shardSeconds: 0 },
      stageShards(plan, plan.stages[stage]),
      trainersOf(stage),
    );
  const overheadCost = { shardSeconds: times.shardOverheadSeconds ?? 0, fixedSeconds: defaultStepSeconds };
  const overhead = computeSeconds(overheadCost, stageShards(plan, plan.stages[0]), trainersOf(0));
  const ofFeatures = computeSecondsPerRow > 0 && times.rowSeconds ? computeSecondsPerRow / times.rowSeconds : 1;
  const { stage: reference, seconds } = step ?? { stage: 0, seconds: overhead + ofFeatures * usual(0) };
  // A step that mostly computes shows the machine's speed.
  const slowdown = step && ofFeatures * usual(reference) > seconds / 2 ? seconds / usual(reference) : ofFeatures;
  return {
    slowdown,
    computing: (stage: number): number => slowdown * usual(stage),
    stepOf: (stage: number): number => extrapolateStep(seconds, slowdown * (usual(stage) - usual(reference))),
  };
}

/**
 * The median step time of the recent epochs, since an epoch may include a wait for a joining trainer or for graph
 * tracing. The first epoch, which also fills the feature cache, is used only if it is the only one.
 */
function secondsPerStep({ epochs }: StageRecord): number {
  const [first, ...others] = epochs;
  if (!first) return 0;
  if (others.length === 0) return (first.trainSeconds - first.seconds.features) / first.steps;
  const recent = others.slice(-newestEpochs).map(({ trainSeconds, steps }) => trainSeconds / steps);
  return recent.sort((a, b) => a - b)[(recent.length - 1) >> 1] as number;
}

const newestEpochs = 3;
