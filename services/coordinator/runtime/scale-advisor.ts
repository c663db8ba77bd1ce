// Watches the heartbeats four times per second. It recommends a number of replicas, which the launcher or operator may
// follow, detects a slow exchange, and measures how many of the ready trainers train a stage fastest.

import { sumOf } from '@thaw/common/data/sum.ts';
import { prefersSynchronousSteps, type StagePlan } from '@thaw/job/job-plan.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { SlowExchange__Output } from '@thaw/proto/gen/thaw/v1/SlowExchange.ts';
import { stageShards } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { exchangesPerStep } from '@thaw/schedule/step-time.ts';
import { expectedSteps } from '@thaw/schedule/steps.ts';
import { isGeneration, usefulMembers, wantedMembers, wantedNow } from '../core/membership/choose-members.ts';
import { fasterGroup } from '../core/membership/fastest-group.ts';
import { hasUnsharedFeatures, limitedGroup, mayIdle, usableTrainers } from '../core/membership/group-size.ts';
import {
  adviseOnPass,
  adviseOnSteps,
  type Extraction,
  type ScaleAdvice,
  type ScalingLimits,
  type StepBeat,
  stepModel,
  stepTimeParts,
} from '../core/membership/scale-advice.ts';
import { exchangeShare, findSlowExchange, type RunningStage } from '../core/membership/slow-exchange.ts';
import { likelySteps } from '../core/progress/likely-end.ts';
import { type GroupSize, isDone, type JobState, type TrainWork } from '../core/state/state.ts';

export interface ScaleAdvisor {
  /**
   * Records the newest heartbeats, one for each trainer that trains. `now` is wall time in milliseconds. Returns a faster
   * size for the trainer group, if there is one.
   */
  observe(state: JobState, beats: readonly Heartbeat__Output[], now: number, extraction: Extraction): GroupSize | null;
  /** The time of the current stage's step with twice the trainers, as a share of its time now. Null until measured. */
  readonly doubledStepShare: number | null;
  /** The current advice; null while the number is right, or nothing is known. */
  readonly advice: ScaleAdvice | null;
  /** Null unless the exchange has been slow for a while. It does not change until it ends. */
  readonly slowExchange: SlowExchange__Output | null;
}

/** Seconds after which a throughput measurement is reliable. */
const settledSeconds = 3;
const startSecondsMin = 2;
const startSecondsMax = 600;
/** An exchange must be slow for this long, because checkpoints and joining trainers delay single steps. */
const slowSecondsMin = 10;
/** A slow exchange ends below this share of a step, so that a share near the threshold does not flap. */
const recoveredShare = 0.4;

/** A group trains this long before its size is judged. By then, a slow exchange and its remedies have been logged. */
const trialSeconds = slowSecondsMin + 2;
/** A group trains this long before a larger one is tried, so that a failed trial is a small part of the stage. */
const growthSeconds = 10 * trialSeconds;
/** The step times that a trial needs to outweigh its first steps, which compile programs, and the most that it keeps. */
const trialSamples = { min: 10, max: 30 };
/** Idle trainers help with features that would take longer than this. */
const fillSecondsMax = 60;

/** `slots` is the number of trainer slots on this machine. Absent if trainers run elsewhere. */
export function scaleAdvisor(slots?: number): ScaleAdvisor {
  let advice: ScaleAdvice | null = null;
  /** The work, stage and stragglers that the advice and the times of steps belong to. */
  let subject = '';
  let tried = new Map<number, number>();
  let slow: SlowPeriod | null = null;
  let doubledStepShare: number | null = null;
  let trial: Trial | null = null;

  const observeFeatures = ({ state, train, beats, extraction }: Observed): GroupSize | null => {
    if (beats.some(({ phaseSeconds }) => phaseSeconds < settledSeconds) || beats.every(({ done }) => done === 0))
      return null;
    advice = adviseOnPass(extraction, beats.length, scalingLimits(state, slots));
    const trainers = stageShards(state.plan, state.plan.stages[train.stage]);
    return spareTrainers(state) > 0 && beats.length < trainers && extraction.secondsLeft > fillSecondsMax
      ? { stage: train.stage, trainers, reason: 'features are missing' }
      : null;
  };

  const observeSteps = (observed: Observed): GroupSize | null => {
    const { state, train, beats, now } = observed;
    const [limits, number] = [scalingLimits(state, slots), state.generation?.number ?? 0];
    if (beats.some(({ generation, ownSeconds }) => generation !== number || ownSeconds === 0)) return null;
    trial = nextTrial(trial, observed);
    const median = medianStep(trial);
    tried.set(beats.length, sumOf(stepTimeParts(median)));
    const stage = runningStage(observed, tried);
    doubledStepShare = doubledShare(stepModel(median, stage, limits.isOneMachine), beats.length, limits);
    slow = nextSlowPeriod(slow, { beats, now }, findSlowExchange(beats, limits, stage));
    const seconds = (now - trial.since) / 1000;
    const isJudged = mayIdle(state) && seconds >= trialSeconds && trial.steps.length >= trialSamples.min;
    const max = beats.length + spareTrainers(state);
    const faster = isJudged && fasterGroup(median, { ...limits, max }, { ...stage, left: stage.expectedLeft });
    if (max > beats.length)
      advice = isJudged && !faster ? { trainers: beats.length, savedSeconds: 0, limit: 'exchange' } : null;
    else advice = adviseOnReplicas(observed, limits, stage);
    if (!faster) return null;
    const isUntriedGrowth = faster.trainers > beats.length && !tried.has(faster.trainers);
    return isUntriedGrowth && seconds < growthSeconds ? null : { stage: train.stage, ...faster };
  };

  return {
    observe(state, beats, now, extraction) {
      const work = state.directive?.work;
      if (!work || state.suspended !== null) {
        [advice, slow] = [null, null];
        return null;
      }
      if (isDone(state)) slow = null;
      if (work.kind !== 'train' && work.kind !== 'pass') return null;
      const stragglers = state.members.flatMap(({ name, slowdown = 1 }) => (slowdown > 1 ? [name] : []));
      const currentSubject = `${work.kind} ${work.train.stage} ${stragglers}`;
      if (currentSubject !== subject) {
        [subject, advice, tried, slow] = [currentSubject, null, new Map(), null];
        [trial, doubledStepShare] = [null, null];
      }
      // While trainers join or leave, the throughput does not reflect their number.
      if (state.generation?.members.length !== beats.length || !isGeneration(state, wantedMembers(state))) return null;
      const before = advice;
      const isExtracting = beats.some(({ phase, total }) => phase === 'features' && total > 0);
      const size = (isExtracting ? observeFeatures : observeSteps)({
        state,
        train: work.train,
        beats,
        now,
        extraction,
      });
      // Replicas that are still starting are not counted, so the advice waits for them.
      if (spareTrainers(state) === 0 && beats.length < wantedNow(state)) advice = before;
      return size;
    },
    get advice() {
      return advice;
    },
    get doubledStepShare() {
      return doubledStepShare;
    },
    get slowExchange() {
      return slow?.confirmed ?? null;
    },
  };
}

interface Observed {
  readonly state: JobState;
  readonly train: TrainWork;
  readonly beats: readonly Heartbeat__Output[];
  readonly now: number;
  readonly extraction: Extraction;
}

/** The idle trainers that a larger group would use. */
function spareTrainers(state: JobState): number {
  const idle = new Set(state.idle?.members);
  return idle.size === 0 ? 0 : usefulMembers(state).filter(({ incarnation }) => idle.has(incarnation)).length;
}

/** Trainers that would slow a stage down stay idle, so more of them never lengthen a step. */
function doubledShare(stepSecondsWith: (trainers: number) => number, trainers: number, { max }: ScalingLimits): number {
  return Math.min(1, stepSecondsWith(Math.max(trainers, Math.min(2 * trainers, max))) / stepSecondsWith(trainers));
}

/** Omits advice that would make trainers recompute unshared features, or that would only add idle trainers. */
function adviseOnReplicas({ state, beats }: Observed, limits: ScalingLimits, stage: RunningStage): ScaleAdvice | null {
  const advice = adviseOnSteps(beats, limits, stage);
  if (!advice || advice.trainers < beats.length) return hasUnsharedFeatures(state) ? null : advice;
  const grown = fasterGroup(beats, { ...limits, max: advice.trainers }, { ...stage, left: stage.expectedLeft });
  return limitedGroup(state, advice.trainers) && grown?.trainers !== advice.trainers ? null : advice;
}

/** The measurements of one generation. */
interface Trial {
  readonly generation: number | undefined;
  /** The wall time at its start. */
  readonly since: number;
  readonly step: number;
  /** The members' heartbeats of the latest steps. */
  readonly steps: readonly (readonly StepBeat[])[];
}

function nextTrial(before: Trial | null, { state, beats, now }: Observed): Trial {
  const [generation, step] = [state.generation?.number, beats[0]?.step ?? 0];
  const trial = before && before.generation === generation ? before : { generation, since: now, step: -1, steps: [] };
  if (step === trial.step) return trial;
  return { ...trial, step, steps: [...trial.steps, beats].slice(-trialSamples.max) };
}

/** The median ignores steps that a checkpoint has delayed. */
function medianStep({ steps }: Trial): readonly StepBeat[] {
  return steps.toSorted((a, b) => sumOf(stepTimeParts(a)) - sumOf(stepTimeParts(b)))[steps.length >> 1] ?? [];
}

/** An uninterrupted time in which one number of trainers has had a slow exchange. */
interface SlowPeriod {
  readonly trainers: number;
  /** The wall time and the latest step at its start. */
  readonly since: number;
  readonly step: number;
  readonly confirmed: SlowExchange__Output | null;
}

function nextSlowPeriod(
  before: SlowPeriod | null,
  { beats, now }: Pick<Observed, 'beats' | 'now'>,
  found: SlowExchange__Output | null,
): SlowPeriod | null {
  const period = before?.trainers === beats.length ? before : null;
  if (period?.confirmed) return exchangeShare(beats) < recoveredShare ? null : period;
  if (!found) return null;
  const step = reachedStep(beats);
  if (!period) return { trainers: beats.length, since: now, step, confirmed: null };
  // Heartbeats repeat their times until the next step, so a stalled job confirms nothing.
  const hasLasted = now - period.since >= 1000 * slowSecondsMin && step > period.step;
  return hasLasted ? { ...period, confirmed: found } : period;
}

function runningStage({ state, train, beats, now }: Observed, tried: RunningStage['tried']): RunningStage {
  const plan = state.plan.stages[train.stage] as StagePlan;
  const { name, stepsPerEpoch } = plan;
  const [isFirst, record] = [train.stage === 0, state.stages.at(-1)];
  const left = plan.steps - (reachedStep(beats) - train.stageFirstStep + 1);
  return {
    name,
    task: state.plan.task,
    shards: stageShards(state.plan, plan),
    stepsPerEpoch,
    exchangesPerStep: exchangesPerStep(stepsPerEpoch, localStepsOf(plan)),
    prefersSynchronousSteps: prefersSynchronousSteps(plan),
    left,
    expectedSteps: expectedSteps(plan, isFirst),
    expectedLeft: likelySteps({ plan, left, isFirst, record }),
    elapsedSeconds: Math.max(0, now - (record?.startedAt ?? now)) / 1000,
    tried,
    nodes: state.generation?.members.map(({ node }) => node) ?? [],
  };
}

function reachedStep(beats: readonly Heartbeat__Output[]): number {
  return Math.max(...beats.map(({ step }) => step));
}

export function scalingLimits(state: JobState, localSlots: number | undefined): ScalingLimits {
  const slots = localSlots ?? Number.POSITIVE_INFINITY;
  const { plan, startedAt, stages } = state;
  const firstStageStartedAt = stages.find(({ reused }) => reused === null)?.startedAt ?? startedAt;
  const startupSeconds = (firstStageStartedAt - startedAt) / 1000;
  // A larger number that the user has asked for is no reason to advise fewer trainers.
  const allowed = Math.max(plan.autoscaleMax ?? plan.trainersMax, state.wanted);
  return {
    min: plan.trainersMin,
    max: Math.min(usableTrainers(state), allowed, Math.max(slots, plan.trainersMin)),
    isOneMachine: localSlots !== undefined,
    startSeconds: Math.min(startSecondsMax, Math.max(startSecondsMin, startupSeconds)),
  };
}
