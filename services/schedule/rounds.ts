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

/** The rounds from `firstStep`, which starts a round, to `lastStep`, which ends the epoch and so its last round. */
export function* roundsOf(
  { firstStep, lastStep }: { readonly firstStep: number; readonly lastStep: number },
  localSteps: number,
): Generator<Round> {
  for (let first = firstStep; first <= lastStep; first += localSteps) {
    yield { first, last: Math.min(lastStep, first + localSteps - 1) };
  }
}

/** The number of all-reduces in an epoch. */
export function roundsPerEpoch(stepsPerEpoch: number, localSteps: number): number {
  return Math.ceil(stepsPerEpoch / localSteps);
}
