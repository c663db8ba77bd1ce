// Recommends a number of trainers from the measured throughput. An extra trainer speeds up feature extraction if it
// works for longer than it takes to start. It speeds up training steps only until gradient exchange dominates. The
// recommendation never affects the trained weights.

import { exchangeSeconds, localExchangeSeconds, sentGradients } from '@thaw/common/schedule/scale-estimate.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';

export interface ScaleAdvice {
  readonly trainers: number;
  /** Seconds saved on the rest of the feature pass or stage. */
  readonly savedSeconds: number;
  readonly limit: Bottleneck;
}

/** The work that limits throughput: the first two in feature extraction, the last two in training steps. */
export type Bottleneck = 'decoding' | 'frozen layers' | 'computing' | 'exchange';

export interface ScalingLimits {
  readonly min: number;
  readonly max: number;
  /** Startup time of a new trainer in seconds. */
  readonly startSeconds: number;
  /** Whether all trainers are on one machine. */
  readonly isOneMachine: boolean;
}

type PassBeat = Pick<Heartbeat__Output, 'phase' | 'done' | 'total' | 'phaseSeconds' | 'waitedSeconds'>;

/** Recommends a trainer count for a feature pass, given all trainers' heartbeats. Null if no other count is better. */
export function adviseOnPass(beats: readonly PassBeat[], { max, startSeconds }: ScalingLimits): ScaleAdvice | null {
  const counting = beats.filter(
    ({ phase, done, phaseSeconds }) => phase === 'features' && done > 0 && phaseSeconds > 0,
  );
  if (counting.length === 0) return null;
  const throughput = sum(counting, ({ done, phaseSeconds }) => done / phaseSeconds) / counting.length;
  const left = sum(beats, ({ total, done }) => Math.max(0, total - done)) / throughput;
  const now = beats.length;
  const trainers = Math.min(max, Math.floor(left / startSeconds) - now);
  if (trainers <= now) return null;
  const share = sum(counting, ({ waitedSeconds }) => waitedSeconds) / sum(counting, ({ phaseSeconds }) => phaseSeconds);
  return {
    trainers,
    savedSeconds: (1 - now / trainers) * (left / now - startSeconds),
    limit: share > 0.5 ? 'decoding' : 'frozen layers',
  };
}

type StepBeat = Pick<Heartbeat__Output, 'ownSeconds' | 'exchangeSeconds' | 'gradientBytes'>;

export interface Steps {
  readonly shards: number;
  /** Upper bound on the remaining steps of the stage. */
  readonly left: number;
  /** Measured seconds per step for each trainer count that the stage has run with. */
  readonly tried: ReadonlyMap<number, number>;
}

/** Smallest gain that is worth a change, as a share of the time. */
const gainShareMin = 0.05;

/** Recommends a trainer count for training steps, given all members' heartbeats. Null if no other count is better. */
export function adviseOnSteps(beats: readonly StepBeat[], limits: ScalingLimits, steps: Steps): ScaleAdvice | null {
  const now = beats.length;
  const { min, startSeconds, isOneMachine } = limits;
  const [own, exchange] = stepTimeParts(beats);
  const max = Math.min(limits.max, steps.shards);
  const shard = own / Math.ceil(steps.shards / now);
  const bytes = Number(beats[0]?.gradientBytes ?? 0);
  const exchanged = (trainers: number): number => {
    if (trainers === 1 || now === 1) return (isOneMachine ? localExchangeSeconds : exchangeSeconds)(trainers, bytes);
    return (exchange * sentGradients(trainers)) / sentGradients(now);
  };
  const left = (trainers: number): number => {
    const step = steps.tried.get(trainers) ?? Math.ceil(steps.shards / trainers) * shard + exchanged(trainers);
    return steps.left * step + (trainers > now ? startSeconds : 0);
  };
  const numbers = Array.from({ length: Math.max(0, max - min + 1) }, (_, i) => min + i);
  const least = Math.min(...numbers.map(left));
  const trainers = numbers.find((number) => left(number) <= (1 + gainShareMin) * least) ?? now;
  const savedSeconds = left(now) - left(trainers);
  if (trainers === now || (trainers > now && savedSeconds < gainShareMin * left(now))) return null;
  return { trainers, savedSeconds, limit: exchange > own ? 'exchange' : 'computing' };
}

/**
 * Splits the step time into the slowest trainer's compute time and the shortest exchange time, which includes no
 * waiting.
 */
export function stepTimeParts(beats: readonly StepBeat[]): readonly [own: number, exchange: number] {
  return [
    Math.max(...beats.map(({ ownSeconds }) => ownSeconds)),
    Math.min(...beats.map((beat) => beat.exchangeSeconds)),
  ];
}

function sum<T>(all: readonly T[], of: (one: T) => number): number {
  return all.reduce((total, one) => total + of(one), 0);
}
