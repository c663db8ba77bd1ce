// Splits an epoch into rounds, each of which ends with one all-reduce. A round has one step, or `localSteps` steps that
// every shard takes on its own. Rounds depend only on the job, never on the trainers or on where training was halted.

import type { ResolvedStage } from './resolved-stage.ts';

/** Steps `first` to `last`, both included. */
export interface Round {
  readonly first: number;
  readonly last: number;
}

export interface BatchPosition {
  readonly step: number;
  readonly shard: number;
}

export const localStepsMax = 1024;
/** With more shards, a shard's share of a 16-bit sum would have too few levels (docs/adr/0028-local-steps.md). */
export const localStepsShardsMax = 256;

/** The number of steps in a full round. */
export function localStepsOf({ localSteps = 1 }: Pick<ResolvedStage, 'localSteps'>): number {
  return localSteps;
}

/** `firstStep` starts a round, and `lastStep` ends the epoch and so its last round. */
export interface DirectedSteps {
  readonly firstStep: number;
  readonly lastStep: number;
  /** The end of an earlier round, if training stops there for a validation. */
  readonly stopStep?: number | undefined;
}

/** The step after which members report. */
export function stopStepOf({ lastStep, stopStep = lastStep }: DirectedSteps): number {
  return stopStep;
}

export function* roundsOf(steps: DirectedSteps, localSteps: number): Generator<Round> {
  const stopStep = stopStepOf(steps);
  for (let first = steps.firstStep; first <= stopStep; first += localSteps) {
    yield { first, last: Math.min(stopStep, first + localSteps - 1) };
  }
}

/** The number of all-reduces in an epoch. */
export function roundsPerEpoch(stepsPerEpoch: number, localSteps: number): number {
  return Math.ceil(stepsPerEpoch / localSteps);
}
