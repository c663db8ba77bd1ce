// Estimates the job's remaining time (ETA) and its maximum duration. Step times are extrapolated from the newest
// measured stage using the plan's cost estimates, because a later stage can be much more expensive. A stage's first
// epoch is not representative, because it also fills the feature cache.

import { sumOf } from '@thaw/common/data/sum.ts';
import { type EstimatedTimes, epochsOf, type JobPlan, type StagePlan, totalSteps } from '@thaw/common/job/job-plan.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobState, StageRecord } from '../state/state.ts';
import { likelySteps, type StepsOf } from './likely-end.ts';

type TimedPlan = Pick<JobPlan, 'stages' | 'shards' | 'replicas' | 'usualTimes'>;

interface TimedState extends Pick<JobState, 'stages'>, Partial<Pick<JobState, 'generation'>> {
  readonly plan: TimedPlan;
}

interface ProgressSoFar {
  /** The last step that any trainer has applied. */
  readonly step: number;
  /** How long the last step took; 0 if that is not known. */
  readonly stepSeconds: number;
  /** The share of the job's steps that is done. */
  readonly ratio: number;
  /** Total duration of the feature pass in progress, or 0 if there is none. */
  readonly passSeconds: number;
  /** Whether the stage's feature pass has yet to start. */
  readonly isPassAhead: boolean;
  /** How long the job has waited for the feature pass to start, or for its trainers. */
  readonly waitedSeconds: number;
  /** Time to validate and store an epoch. Absent until measured. */
  readonly betweenSeconds?: number | undefined;
}

/** The newest measured time of a step. The steps to come may belong to another stage. */
interface Measured {
  readonly stage: number;
  readonly seconds: number;
}

/** Remaining seconds of the job, excluding the feature pass in progress. 0 if unknown. */
export function remainingSeconds(state: TimedState, reached: ProgressSoFar, stepsOf: StepsOf = likelySteps): number {
  const { plan, stages } = state;
  const current = Math.max(0, stages.length - 1);
  const steps = stepsLeft(plan, current, reached.ratio).map((left, stage) =>
    stepsOf({ plan: plan.stages[stage] as StagePlan, left, isFirst: stage === 0, record: stages[stage] }),
  );
  const epochs = sumOf(
    plan.stages.map((stage, i) => (i < current ? 0 : epochsOf({ ...stage, steps: steps[i] as number }))),
  );
  const measured = measuredStep(stages, reached);
  const allSteps = sumOf(steps);
  if (!plan.usualTimes || allSteps <= 0)
    return (measured?.seconds ?? 0) * allSteps + (reached.betweenSeconds ?? 0) * epochs;
  const { pass, stepOf } = scaledTimes(state, plan.usualTimes, { measured, passSeconds: reached.passSeconds });
  const next = reached.isPassAhead ? current : current + 1;
  const passes = sumOf(plan.usualTimes.stages.slice(next).map(({ passSeconds }) => passSeconds));
  const currentPassSeconds = pass(plan.usualTimes.stages[current]?.passSeconds ?? 0);
  const waiting =
    stages.length === 0 ? startSeconds(plan.usualTimes, reached) : -elapsedPassSeconds(currentPassSeconds, reached);
  const training =
    sumOf(steps.map((count, stage) => count * stepOf(stage))) +
    epochs * (reached.betweenSeconds ?? defaultEpochSeconds);
  return waiting + training + pass(passes + plan.usualTimes.testSeconds);
}

/** Upper bound on the remaining steps of each stage. */
function stepsLeft(plan: TimedPlan, current: number, ratio: number): number[] {
  const toCome = plan.stages.map(({ steps }, stage) => (stage > current ? steps : 0));
  toCome[current] = Math.max(0, totalSteps(plan) * (1 - ratio) - sumOf(toCome));
  return toCome;
}

/** Remaining seconds of the determinism check that each trainer runs before the first stage. */
function startSeconds({ probeSeconds = 0 }: EstimatedTimes, { waitedSeconds }: ProgressSoFar): number {
  return Math.max(0, probeSeconds - waitedSeconds);
}

/** Estimated elapsed seconds of a pass that no trainer has reported on yet, capped at half of the pass. */
function elapsedPassSeconds(passSeconds: number, { isPassAhead, waitedSeconds }: ProgressSoFar): number {
  return isPassAhead ? Math.min(waitedSeconds, passSeconds / 2) : 0;
}

/** Maximum duration of a job on typical CPUs in seconds, or null without time estimates. */
export function maxJobSeconds(plan: TimedPlan): number | null {
  if (!plan.usualTimes) return null;
  const nothing = { step: 0, stepSeconds: 0, ratio: 0, passSeconds: 0, isPassAhead: true, waitedSeconds: 0 };
  return remainingSeconds({ plan, stages: [] }, nothing, ({ left }) => left);
}

function measuredStep(stages: readonly StageRecord[], { step, stepSeconds }: ProgressSoFar): Measured | null {
  const newest = stages.at(-1);
  // A stage's first step takes longer than those after it.
  const isUnderWay = newest && newest.endedAt === null && newest.epochs.length < 2 && step > newest.firstStep;
  if (isUnderWay && stepSeconds > 0) return { stage: stages.length - 1, seconds: stepSeconds };
  const seconds = stages.map((stage) => (stage.reused === null ? secondsPerStep(stage) : 0));
  const stage = seconds.findLastIndex((one) => one > 0);
  if (stage >= 0) return { stage, seconds: seconds[stage] as number };
  return stepSeconds > 0 ? { stage: Math.max(0, stages.length - 1), seconds: stepSeconds } : null;
}

/**
 * Estimates the total seconds of a trainer's feature pass. A pass starts slowly, because it launches decoders and
 * builds a graph, so the measured throughput is blended with the plan's estimate; both have equal weight at 25%. Before
 * any progress, the estimate is at least twice the elapsed time.
 */
export function totalPassSeconds(state: TimedState, { done, total, phaseSeconds }: PassBeat): number {
  const { plan, stages, generation } = state;
  const estimated = plan.usualTimes?.stages[stages.length - 1]?.passSeconds ?? 0;
  const [share, weight] = [done / total, estimated > 0 ? priorWeight : 0];
  const estimatedPerTrainer = estimated / (generation?.members.length || plan.replicas);
  if (done === 0) return Math.max(estimatedPerTrainer, 2 * phaseSeconds);
  return (phaseSeconds + weight * estimatedPerTrainer) / (share + weight);
}

/** Fraction of a pass at which the measured throughput has the same weight as the plan's estimate. */
const priorWeight = 0.25;

type PassBeat = Pick<Heartbeat__Output, 'done' | 'total' | 'phaseSeconds'>;

/** A pass below this fraction of its estimated time was served from the cache and does not indicate compute speed. */
const computedMin = 0.3;

/** Default seconds to validate and store an epoch, until measured. */
const defaultEpochSeconds = 0.1;

/** Default overhead per step in seconds (gradient exchange and feature reads), until measured. */
const defaultStepSeconds = 0.02;

/** Scales the plan's single-trainer time estimates to the actual trainers. */
function scaledTimes(
  { plan, stages, generation }: TimedState,
  estimated: EstimatedTimes,
  { measured, passSeconds }: { readonly measured: Measured | null; readonly passSeconds: number },
) {
  const trainers = generation?.members.length || plan.replicas;
  const computing = estimated.stages.map(({ shardSeconds }) => Math.ceil(plan.shards / trainers) * shardSeconds);
  const passRatio = passTimeRatio(stages, estimated, passSeconds) * trainers;
  const estimatedSlowdown = passRatio > computedMin ? passRatio : 1;
  const { stage: referenceStage, seconds } = measured ?? {
    stage: 0,
    seconds: defaultStepSeconds + estimatedSlowdown * (computing[0] ?? 0),
  };
  const referenceCompute = computing[referenceStage] ?? 0;
  // Overhead such as gradient exchange takes the same time in all stages.
  const slowdown = referenceCompute > seconds / 2 ? seconds / referenceCompute : estimatedSlowdown;
  return {
    pass: (oneTrainer: number): number => (estimatedSlowdown * oneTrainer) / trainers,
    stepOf: (stage: number): number =>
      Math.max(seconds / 2, seconds + slowdown * ((computing[stage] ?? 0) - referenceCompute)),
  };
}

/** Duration of the newest feature pass relative to the single-trainer estimate, or 0 if none was measured. */
function passTimeRatio(stages: readonly StageRecord[], estimated: EstimatedTimes, passSeconds: number): number {
  const estimatedOf = (stage: number): number => estimated.stages[stage]?.passSeconds ?? 0;
  const current = estimatedOf(stages.length - 1);
  if (passSeconds > 0 && current > 0) return passSeconds / current;
  const hasMeasuredPass = ({ reused, epochs, epochsDone }: StageRecord, stage: number): boolean =>
    reused === null && estimatedOf(stage) > 0 && epochsDone > 0 && epochs.length === epochsDone;
  const measuredStage = stages.findLastIndex(hasMeasuredPass);
  return measuredStage < 0 ? 0 : (stages[measuredStage]?.epochs[0]?.seconds.features ?? 0) / estimatedOf(measuredStage);
}

/**
 * Step time of the fastest recent epoch, since other epochs may include waits for a joining trainer or for graph
 * tracing. The first epoch is used only if it is the only one.
 */
function secondsPerStep({ epochs }: StageRecord): number {
  const [first, ...others] = epochs;
  if (!first) return 0;
  if (others.length === 0) return (first.trainSeconds - first.seconds.features) / first.steps;
  return Math.min(...others.slice(-newestEpochs).map(({ trainSeconds, steps }) => trainSeconds / steps));
}

const newestEpochs = 3;
