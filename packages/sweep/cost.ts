// Computes a sweep's maximum cost in epochs, compared with running every trial independently to completion.

import { rulesOf } from './compare-trials.ts';
import type { SweepSpec } from './schema.ts';
import { countOf } from './search-space.ts';
import type { SweepTimes } from './sweep-times.ts';

/** What the trials of a sweep have in common. */
export interface SweepShape {
  /** The number of leading stages that trials share. Rungs count epochs from the first stage after them. */
  readonly sharedStages: number;
  /** Maximum epochs of the shared stages. */
  readonly sharedEpochs: number;
  /** Maximum epochs of the other stages. */
  readonly epochs: number;
  /** The parameters in the order in which a grid runs through them: those that change the earliest stages come first. */
  readonly order: readonly string[];
  /** The parameters that change a shared stage. */
  readonly early: readonly string[];
  /** The validation metric that compares trials. */
  readonly metric: string;
  /** A trial's trainer count and per-trainer resources; absent if not estimated. */
  readonly needs?: TrialNeeds;
  /** Durations of the sweep's parts; absent if not estimated or if the trainers' speed is unknown. */
  readonly times?: SweepTimes;
}

export interface TrialNeeds {
  readonly trainers: number;
  /** CPU cores per trainer. */
  readonly processors: number;
  readonly memoryBytes: number;
}

export interface SweepCost {
  readonly trials: number;
  /** Epochs at which trials are compared, counted from the first stage that they do not share. */
  readonly rungs: readonly number[];
  /** The number of trials and epochs in each round, up to each rung and then to the end. */
  readonly rounds: readonly { readonly trials: number; readonly epochs: number }[];
  /** How often the shared stages are trained. */
  readonly sharedRuns: number;
  /** Maximum epochs of the whole sweep. */
  readonly epochs: number;
  /** Total epochs if every trial ran independently to completion. */
  readonly wholeEpochs: number;
}

export function sweepCost(spec: SweepSpec, shape: SweepShape): SweepCost {
  const { trials, rungs, factor } = rulesOf(spec, shape);
  const earlyCombinations = shape.early.reduce((product, field) => {
    const parameter = spec.parameters[field];
    return parameter ? product * countOf(parameter) : product;
  }, 1);
  const sharedRuns = shape.sharedStages === 0 ? 0 : Math.min(trials, earlyCombinations);
  let survivors = trials;
  const rounds = [...rungs, shape.epochs].map((until, i) => {
    const round = { trials: survivors, epochs: until - (rungs[i - 1] ?? 0) };
    survivors = Math.max(1, Math.floor(survivors / factor));
    return round;
  });
  const unsharedEpochs = rounds.reduce((sum, round) => sum + round.trials * round.epochs, 0);
  return {
    trials,
    rungs,
    rounds,
    sharedRuns,
    epochs: unsharedEpochs + sharedRuns * shape.sharedEpochs,
    wholeEpochs: trials * (shape.sharedEpochs + shape.epochs),
  };
}
