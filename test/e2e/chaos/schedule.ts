// Generates a fault schedule from a seed. A fault is triggered a few milliseconds after a step or an event, such as an
// evaluation, a stored state or a new generation.

import { type SeededRandom, seededRandom } from '../../sim/random.ts';
import type { Fault, Trigger } from './fault.ts';

export interface Planned {
  readonly fault: Fault;
  readonly when: Trigger;
  /** The fault's own random number generator. */
  readonly random: SeededRandom;
}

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
/** The remaining steps leave time to recover. */
const stepShareMax = 0.85;
const nthMax = 4;
const eventKinds = ['trainerReady', 'generationStarted', 'epochTrained', 'epochEvaluated', 'stateStored'] as const;
const eventKindsRare = ['snapshotStored', 'stageStarted', 'trainerLost'] as const;

/** Deterministic for a given seed, fault list and job. `steps` is the job's total number of steps. */
export function drawSchedule(seed: number, faults: readonly Fault[], steps: number): Schedule {
  const random = seededRandom(seed, 'faults');
  const count = random.between(1, faultsMax);
  const trainers = random.between(1, trainersMax);
  const planned = Array.from({ length: count }, (_, i) => {
    const fault = random.pick(faults);
    return {
      fault,
      when: fault.when ?? drawTrigger(random, steps),
      random: seededRandom(seed * faultsMax + i, 'pace'),
    };
  });
  return { seed, trainers, planned };
}

function drawTrigger(random: SeededRandom, steps: number): Trigger {
  const delayMilliseconds = random.between(0, delayMillisecondsMax);
  if (random.happens(shareAtSteps)) {
    return { delayMilliseconds, step: random.between(1, Math.floor(stepShareMax * steps)) };
  }
  const event = random.pick([...eventKinds, ...eventKindsRare]);
  return { delayMilliseconds, event, nth: random.between(1, nthMax) };
}

export function triggerText(when: Trigger): string {
  const what = 'step' in when ? `step ${when.step}` : `${when.event} ${when.nth}`;
  return `${what} + ${when.delayMilliseconds} ms`;
}
