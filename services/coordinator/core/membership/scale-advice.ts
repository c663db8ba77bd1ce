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
  const remainingSeconds = sum(beats, ({ total, done }) => Math.max(0, total - done)) / throughput;
  const currentTrainers = beats.length;
  const trainers = Math.min(max, Math.floor(remainingSeconds / startSeconds) - currentTrainers);
  if (trainers <= currentTrainers) return null;
  const waitingShare =
    sum(counting, ({ waitedSeconds }) => waitedSeconds) / sum(counting, ({ phaseSeconds }) => phaseSeconds);
  return {
    trainers,
    savedSeconds: (1 - currentTrainers / trainers) * (remainingSeconds / currentTrainers - startSeconds),
    limit: waitingShare > 0.5 ? 'decoding' : 'frozen layers',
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
  const currentTrainers = beats.length;
  const { min, startSeconds, isOneMachine } = limits;
  const [computeSeconds, exchange] = stepTimeParts(beats);
  const max = Math.min(limits.max, steps.shards);
  const secondsPerShard = computeSeconds / Math.ceil(steps.shards / currentTrainers);
  const bytes = Number(beats[0]?.gradientBytes ?? 0);
  const exchangeSecondsFor = (trainers: number): number => {
    if (trainers === 1 || currentTrainers === 1)
      return (isOneMachine ? localExchangeSeconds : exchangeSeconds)(trainers, bytes);
    return (exchange * sentGradients(trainers)) / sentGradients(currentTrainers);
  };
  const remainingSeconds = (trainers: number): number => {
    const step =
      steps.tried.get(trainers) ?? Math.ceil(steps.shards / trainers) * secondsPerShard + exchangeSecondsFor(trainers);
    return steps.left * step + (trainers > currentTrainers ? startSeconds : 0);
  };
  const trainerCounts = Array.from({ length: Math.max(0, max - min + 1) }, (_, i) => min + i);
  const least = Math.min(...trainerCounts.map(remainingSeconds));
  const trainers =
    trainerCounts.find((number) => remainingSeconds(number) <= (1 + gainShareMin) * least) ?? currentTrainers;
  const savedSeconds = remainingSeconds(currentTrainers) - remainingSeconds(trainers);
  if (
    trainers === currentTrainers ||
    (trainers > currentTrainers && savedSeconds < gainShareMin * remainingSeconds(currentTrainers))
  )
    return null;
  return { trainers, savedSeconds, limit: exchange > computeSeconds ? 'exchange' : 'computing' };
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
