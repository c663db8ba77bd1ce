// Recommends a number of trainers, computed from heartbeats four times per second and never stored. The launcher or
// operator may follow the advice; nothing else depends on it.

import { exchangesPerStep } from '@thaw/common/schedule/scale-estimate.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { wantedNow } from '../core/membership/choose-members.ts';
import { usableTrainers } from '../core/membership/first-pass.ts';
import {
  adviseOnPass,
  adviseOnSteps,
  type ScaleAdvice,
  type ScalingLimits,
  stepTimeParts,
} from '../core/membership/scale-advice.ts';
import type { JobState, TrainWork } from '../core/state/state.ts';

export interface ScaleAdvisor {
  /** Records the newest heartbeats. `beats`: one for each trainer that trains. */
  observe(state: JobState, beats: readonly Heartbeat__Output[]): void;
  /** The current advice; null while the number is right, or nothing is known. */
  readonly advice: ScaleAdvice | null;
}

/** Seconds after which a throughput measurement is reliable. */
const settledSeconds = 3;
const startSecondsMin = 2;
const startSecondsMax = 600;

/** `slots` is the number of trainer slots on this machine. Absent if trainers run elsewhere. */
export function scaleAdvisor(slots?: number): ScaleAdvisor {
  let advice: ScaleAdvice | null = null;
  /** The work and stage that the advice and the times of steps belong to. */
  let subject = '';
  let tried = new Map<number, number>();

  const adviseNow = (state: JobState, train: TrainWork, beats: readonly Heartbeat__Output[]): ScaleAdvice | null => {
    const limits = scalingLimits(state, slots);
    const isExtractingFeatures = beats.some(({ phase, total }) => phase === 'features' && total > 0);
    if (isExtractingFeatures)
      return beats.every(({ phaseSeconds }) => phaseSeconds >= settledSeconds) ? adviseOnPass(beats, limits) : advice;
    const number = state.generation?.number;
    if (beats.some(({ generation, ownSeconds }) => generation !== number || ownSeconds === 0)) return advice;
    const [computeSeconds, exchange] = stepTimeParts(beats);
    tried.set(beats.length, computeSeconds + exchange);
    const { shards, stages } = state.plan;
    const reached = Math.max(...beats.map(({ step }) => step));
    const left = (stages[train.stage]?.steps ?? 0) - (reached - train.stageFirstStep + 1);
    const nodes = state.generation?.members.map(({ node }) => node) ?? [];
    const { stepsPerEpoch = 1, localSteps = 1 } = stages[train.stage] ?? {};
    const steps = { shards, left, tried, nodes, exchangesPerStep: exchangesPerStep(stepsPerEpoch, localSteps) };
    const advised = adviseOnSteps(beats, limits, steps);
    // Scaling down forces feature recomputation unless the feature cache is shared.
    const isFewer = advised !== null && advised.trainers < beats.length;
    return isFewer && state.plan.artifacts.sharedFolder === undefined ? null : advised;
  };

  return {
    observe(state, beats) {
      const work = state.directive?.work;
      if (!work || state.suspended !== null) {
        advice = null;
        return;
      }
      if (work.kind !== 'train' && work.kind !== 'pass') return;
      const currentSubject = `${work.kind} ${work.train.stage}`;
      if (currentSubject !== subject) {
        [subject, advice, tried] = [currentSubject, null, new Map()];
      }
      const members = state.generation?.members.length ?? 0;
      // While trainers join or leave, the throughput does not reflect the desired number of trainers.
      const isSettled = members === beats.length && members >= wantedNow(state);
      if (isSettled) advice = adviseNow(state, work.train, beats);
    },
    get advice() {
      return advice;
    },
  };
}

function scalingLimits(state: JobState, localSlots: number | undefined): ScalingLimits {
  const slots = localSlots ?? Number.POSITIVE_INFINITY;
  const { plan, startedAt, stages } = state;
  const firstStageStartedAt = stages.find(({ reused }) => reused === null)?.startedAt ?? startedAt;
  const startupSeconds = (firstStageStartedAt - startedAt) / 1000;
  return {
    min: plan.trainersMin,
    max: Math.min(usableTrainers(state), Math.max(slots, plan.trainersMin)),
    isOneMachine: localSlots !== undefined,
    startSeconds: Math.min(startSecondsMax, Math.max(startSecondsMin, startupSeconds)),
  };
}
