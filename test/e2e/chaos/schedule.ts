// What is done to a run, and when: drawn from a seed. A moment is a step, or something that the run says (it evaluates,
// stores, forms a generation), and some milliseconds after it.

import { type SeededRandom, seededRandom } from '../../sim/random.ts';
import type { Fault } from './fault.ts';

export interface Planned {
  readonly fault: Fault;
  readonly when: Moment;
  /** The random numbers that the fault itself draws. */
  readonly chance: SeededRandom;
}

export type Moment = { readonly delayMilliseconds: number } & (
  | { readonly step: number }
  /** The n-th event of that kind, from 1. */
  | { readonly event: string; readonly nth: number }
);

export interface Schedule {
  readonly seed: number;
  /** How many trainers the run starts with. */
  readonly trainers: number;
  readonly planned: readonly Planned[];
}

const faultsMax = 5;
const trainersMax = 3;
const delayMillisecondsMax = 300;
const shareAtSteps = 0.7;
/** The rest of the steps is left to recover in. */
const stepShareMax = 0.85;
const nthMax = 4;
const eventKinds = ['trainerReady', 'generationStarted', 'epochTrained', 'epochEvaluated', 'stateStored'] as const;
const eventKindsRare = ['snapshotStored', 'stageStarted', 'trainerLost'] as const;

/** The same for the same seed, faults and job; `steps` of the whole job. */
export function drawSchedule(seed: number, faults: readonly Fault[], steps: number): Schedule {
  const chance = seededRandom(seed, 'faults');
  const count = chance.between(1, faultsMax);
  const trainers = chance.between(1, trainersMax);
  const planned = Array.from({ length: count }, (_, i) => ({
    fault: chance.pick(faults),
    when: drawMoment(chance, steps),
    chance: seededRandom(seed * faultsMax + i, 'pace'),
  }));
  return { seed, trainers, planned };
}

function drawMoment(chance: SeededRandom, steps: number): Moment {
  const delayMilliseconds = chance.between(0, delayMillisecondsMax);
  if (chance.happens(shareAtSteps)) {
    return { delayMilliseconds, step: chance.between(1, Math.floor(stepShareMax * steps)) };
  }
  const event = chance.pick([...eventKinds, ...eventKindsRare]);
  return { delayMilliseconds, event, nth: chance.between(1, nthMax) };
}

export function momentText(when: Moment): string {
  const what = 'step' in when ? `step ${when.step}` : `${when.event} ${when.nth}`;
  return `${what} + ${when.delayMilliseconds} ms`;
}
