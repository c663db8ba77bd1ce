// Measures each trainer's speed from its heartbeats: its busy time per row in the extraction pass, and per step in
// training. Each stage starts with the speeds of the pass, and its own measurements then correct them.
// An idle trainer cannot be measured, so its slowdown expires.

import { stageOwners } from '@thaw/common/data/shards.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { slowVerdictSeconds } from '@thaw/common/failures/policy.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { searchStepOf } from '../core/extraction/head-search.ts';
import { hasUnsharedFeatures } from '../core/membership/group-size.ts';
import { slowdownsOf, stepSecondsWith } from '../core/membership/speeds.ts';
import type { Generation } from '../core/state/member.ts';
import type { JobState, TrainWork } from '../core/state/state.ts';

type Slowdowns = Readonly<Record<string, number>>;

export interface SpeedMeter {
  observe(state: JobState, from: string, heartbeat: Heartbeat__Output): void;
  /** Returns new slowdowns by incarnation, if the shards should follow them. `now`: monotonic milliseconds. */
  tick(state: JobState, now: number): Slowdowns | null;
}

/** A trainer's busy time and its rows or steps, between two heartbeats in which that count has increased. */
interface Interval {
  readonly seconds: number;
  readonly count: number;
}

/** Keyed by incarnation. */
type Intervals = Map<string, Interval[]>;

/** A measurement needs this many intervals of each trainer. An interval lasts at least a second. */
const intervalsMin = 4;
const intervalsMax = 600;
/** The pass only approximates the speed of training, so it has a wider tolerance. */
const tolerance = { pass: 1.5, training: 1.15 };
/** Moving shards must save this much of a step, and of the rest of the stage. */
const savingMin = { share: 0.1, seconds: 10 };

export function speedMeter(): SpeedMeter {
  const latest = new Map<string, Interval & { readonly revision: number }>();
  const ofPass: Intervals = new Map();
  const ofSteps: Intervals = new Map();
  const expiredAt = verdictTimer();
  let measured: { readonly stage: number; readonly generation: number } | null = null;
  /** The result of the previous measurement. A single one may show only a passing delay. */
  let wasUnbalanced = false;
  /** Doubles with each change in a stage, so that noisy speeds cannot keep the shards moving. */
  let intervalsNeeded = intervalsMin;

  const judgeSteps = (state: JobState, generation: Generation, train: TrainWork): Slowdowns | null => {
    const { members } = generation;
    const shardOwners = stageOwners(generation.shardOwners, state.plan.stages[train.stage]?.shards);
    const intervals = members.map(({ incarnation }) => ofSteps.get(incarnation) ?? []);
    if (intervals.some(({ length }) => length < intervalsNeeded)) return null;
    ofSteps.clear();
    const stepSeconds = intervals.map(secondsPerCount);
    const loads = members.map((_, member) => shardOwners.filter((owner) => owner === member).length);
    // A member without a shard shows no speed.
    if (loads.includes(0)) return null;
    const shardSeconds = stepSeconds.map((seconds, member) => seconds / (loads[member] as number));
    const { current, balanced } = stepSecondsWith(loads, shardSeconds, shardOwners.length);
    const stepsLeft = train.stageFirstStep + (state.plan.stages[train.stage]?.steps ?? 0) - state.reachedStep;
    const pays = current - balanced >= Math.max(savingMin.share * current, savingMin.seconds / stepsLeft);
    const isConfirmed = pays && wasUnbalanced;
    wasUnbalanced = pays && !isConfirmed;
    if (!isConfirmed) return null;
    intervalsNeeded = Math.min(intervalsMax, 2 * intervalsNeeded);
    const slowdowns = slowdownsOf(shardSeconds, tolerance.training);
    return Object.fromEntries(members.map(({ incarnation }, i) => [incarnation, slowdowns[i] as number]));
  };

  return {
    observe(state, from, { usage, generation, step }) {
      const { work, revision } = state.directive ?? {};
      if (!usage || usage.revision !== revision) return;
      const isPass = work?.kind === 'pass' && searchStepOf(state) !== 'scores';
      const isStep = work?.kind === 'train' && generation === state.generation?.number && step >= work.train.firstStep;
      const count = isPass ? usage.rows : step;
      const before = latest.get(from);
      // The time before the first row or step includes compilation.
      if (!(isPass || isStep) || count === (before?.count ?? 0)) return;
      const { idle: _idle, exchange: _exchange, ...busy } = usage.resourceSeconds;
      const seconds = sumOf(Object.values(busy));
      latest.set(from, { revision, seconds, count });
      if (before?.revision !== revision || count < before.count || seconds <= before.seconds) return;
      const intervals = isPass ? ofPass : ofSteps;
      const interval = { seconds: seconds - before.seconds, count: count - before.count };
      intervals.set(from, [...(intervals.get(from) ?? []), interval].slice(-intervalsMax));
    },
    tick(state, now) {
      const { directive, generation, engine } = state;
      if (directive?.work.kind !== 'train' || !generation) return null;
      const expired = expiredAt(state, now);
      if (expired.length > 0) {
        // A trainer that is still slow delays every step of its measurement.
        intervalsNeeded = intervalsMin;
        for (const incarnation of expired) ofPass.delete(incarnation);
        return Object.fromEntries(expired.map((incarnation) => [incarnation, 1]));
      }
      const { train } = directive.work;
      const before = measured;
      measured = { stage: train.stage, generation: generation.number };
      if (before?.stage !== measured.stage || before.generation !== measured.generation) {
        ofSteps.clear();
        wasUnbalanced = false;
      }
      // A CPU that takes over a shard without its features would recompute them for longer than the move saves.
      if (hasUnsharedFeatures(state) && engine?.engineClass.device !== 'GPU') return null;
      if (before?.stage === measured.stage) return judgeSteps(state, generation, train);
      intervalsNeeded = intervalsMin;
      // After a failover, the stored speeds are all that is known.
      return before || ofPass.size > 0 ? slowdownsInPass(state, ofPass) : null;
    },
  };
}

/** Returns a function that lists the trainers whose time as idle stragglers has just ended. */
function verdictTimer(): (state: JobState, now: number) => string[] {
  const verdicts = new Map<string, number>();
  let deadlines = new Map<string, number>();
  return ({ members, idle }, now) => {
    const slow = members.filter(({ incarnation, slowdown = 1 }) => slowdown > 1 && idle?.members.includes(incarnation));
    const deadlineOf = (one: string): number =>
      deadlines.get(one) ?? now + 1000 * slowVerdictSeconds(verdicts.get(one) ?? 0);
    deadlines = new Map(slow.map(({ incarnation }) => [incarnation, deadlineOf(incarnation)]));
    const expired = [...deadlines.keys()].filter((one) => deadlineOf(one) <= now);
    for (const one of expired) {
      deadlines.delete(one);
      verdicts.set(one, (verdicts.get(one) ?? 0) + 1);
    }
    return expired;
  };
}

/** A member that the pass has not measured counts as typical, so an idle one gets another chance. Null if nothing changes. */
function slowdownsInPass({ members }: JobState, ofPass: Intervals): Slowdowns | null {
  const timed = members.filter(({ incarnation }) => (ofPass.get(incarnation)?.length ?? 0) >= 2 * intervalsMin);
  const found = slowdownsOf(
    timed.map(({ incarnation }) => secondsPerCount(ofPass.get(incarnation) ?? [])),
    tolerance.pass,
  );
  const slowdowns = Object.fromEntries(
    members.map((member) => [member.incarnation, found[timed.indexOf(member)] ?? 1]),
  );
  return members.every(({ incarnation, slowdown = 1 }) => slowdowns[incarnation] === slowdown) ? null : slowdowns;
}

function secondsPerCount(intervals: readonly Interval[]): number {
  return sumOf(intervals.map(({ seconds }) => seconds)) / sumOf(intervals.map(({ count }) => count));
}
