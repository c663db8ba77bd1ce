// Recommends a number of trainers from the measured throughput. An extra trainer speeds up feature extraction if it
// works for longer than it takes to start. It speeds up training steps only until gradient exchange dominates. The
// recommendation never affects the trained weights.

import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { fitStep } from '@thaw/schedule/step-time.ts';
import type { Limit } from '../progress/pace.ts';

export interface ScaleAdvice {
  readonly trainers: number;
  /** Seconds saved on the rest of the feature pass or stage. */
  readonly savedSeconds: number;
  readonly limit: AdviceLimit;
}

/** The work that limits throughput: the last two in training steps, the others in feature extraction. */
type AdviceLimit = 'bucket' | 'decoding' | 'feature cache' | 'host CPU' | 'frozen layers' | 'computing' | 'exchange';

export interface ScalingLimits {
  readonly min: number;
  readonly max: number;
  /** Startup time of a new trainer in seconds. */
  readonly startSeconds: number;
  /** Whether scaling starts and stops trainers on one machine. Guests may still be on others. */
  readonly isOneMachine: boolean;
}

/** The rest of a feature extraction on the current trainers, and what limits it. */
export interface Extraction {
  readonly secondsLeft: number;
  readonly limit: Limit | null;
}

const extractionLimits: Readonly<Partial<Record<Limit, AdviceLimit>>> = {
  bucket: 'bucket',
  decoding: 'decoding',
  cache: 'feature cache',
  host: 'host CPU',
};

/** Recommends a trainer count for feature extraction. Null if no other count is better. */
export function adviseOnPass(
  { secondsLeft, limit }: Extraction,
  currentTrainers: number,
  { max, startSeconds }: ScalingLimits,
): ScaleAdvice | null {
  const trainers = Math.min(max, Math.floor((currentTrainers * secondsLeft) / startSeconds) - currentTrainers);
  if (trainers <= currentTrainers) return null;
  return {
    trainers,
    savedSeconds: (1 - currentTrainers / trainers) * (secondsLeft - startSeconds),
    limit: (limit && extractionLimits[limit]) ?? 'frozen layers',
  };
}

export type StepBeat = Pick<Heartbeat__Output, 'ownSeconds' | 'exchangeSeconds' | 'gradientBytes'>;

export interface Steps {
  readonly shards: number;
  /** Upper bound on the remaining steps of the stage. */
  readonly left: number;
  /** The mean number of all-reduces per step, which is below 1 with local steps. */
  readonly exchangesPerStep: number;
  /** Measured seconds per step for each trainer count that the stage has run with. */
  readonly tried: ReadonlyMap<number, number>;
  /** The node of each current member; undefined if it has reported none. */
  readonly nodes: readonly (string | undefined)[];
}

/** Smallest gain that is worth a change, as a share of the time. */
const gainShareMin = 0.05;

/** Recommends a trainer count for training steps, given all members' heartbeats. Null if no other count is better. */
export function adviseOnSteps(beats: readonly StepBeat[], limits: ScalingLimits, steps: Steps): ScaleAdvice | null {
  const currentTrainers = beats.length;
  const { min, startSeconds, isOneMachine } = limits;
  const [computeSeconds, exchange] = stepTimeParts(beats);
  const max = Math.min(limits.max, steps.shards);
  const stepSecondsWith = stepModel(beats, steps, isOneMachine);
  const remainingSeconds = (trainers: number): number =>
    steps.left * stepSecondsWith(trainers) + (trainers > currentTrainers ? startSeconds : 0);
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

/** Returns the step time as a function of the number of trainers: measured if that number has run, otherwise modeled. */
export function stepModel(
  beats: readonly StepBeat[],
  steps: Steps,
  isOneMachine: boolean,
): (trainers: number) => number {
  const nodes = new Set(beats.map((_, i) => steps.nodes[i] ?? (isOneMachine ? '' : i))).size;
  const wireBytes = Number(beats[0]?.gradientBytes ?? 0);
  const modeled = fitStep(
    { ...steps, trainers: beats.length, nodes, wireBytes, isOneMachine },
    ...stepTimeParts(beats),
  );
  return (trainers) => steps.tried.get(trainers) ?? modeled(trainers);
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
