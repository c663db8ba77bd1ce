// Estimates the durations of a sweep's parts from those of single trials. Feature extraction counts once for all trials
// that share the features. Pure.

import type { Parameter } from './schema.ts';
import { countOf } from './search-space.ts';

/** Seconds that the parts of one trial take on this machine. */
export interface TrialTimes {
  /** Startup time until the first stage, paid again each time the trial resumes. */
  readonly startSeconds: number;
  readonly testSeconds: number;
  readonly stages: readonly StageTimes[];
}

export interface StageTimes {
  /** All steps of the stage, with validating and storing after each epoch. */
  readonly trainSeconds: number;
  /** A digest of the settings that determine the stage's input features. */
  readonly features: string;
  /** Time to extract these features. */
  readonly passSeconds: number;
  /** Whether the pass of an earlier stage of the same trial computes them too. */
  readonly isStoredBefore: boolean;
}

export interface SweepTimes extends Pick<TrialTimes, 'startSeconds' | 'testSeconds'> {
  /** All distinct feature extraction passes. */
  readonly passSeconds: number;
  /** Time to train the shared stages once. */
  readonly sharedSeconds: number;
  /** Time per epoch in the stages that are not shared. */
  readonly epochSeconds: number;
}

/** A trial in which one parameter has another value than in the first trial. */
export interface ChangedTrial {
  readonly parameter: Parameter;
  readonly times: TrialTimes;
  /** Maximum total number of epochs in the stages that are not shared. */
  readonly epochs: number;
}

interface Trials {
  readonly first: Omit<ChangedTrial, 'parameter'>;
  readonly changed: readonly ChangedTrial[];
  readonly sharedStages: number;
  /** Number of trials. */
  readonly trials: number;
}

export function sweepTimes({ first, changed, sharedStages, trials }: Trials): SweepTimes {
  /** The first trial uses one end of each parameter's range; a typical trial uses the middle. */
  const typical = (of: (trial: Omit<ChangedTrial, 'parameter'>) => number): number =>
    changed.reduce((sum, trial) => sum + (of(trial) - of(first)) / 2, of(first));
  const trainSeconds = ({ stages }: TrialTimes, from: number, to?: number): number =>
    stages.slice(from, to).reduce((sum, stage) => sum + stage.trainSeconds, 0);
  const unsharedEpochSeconds = typical(({ times, epochs }) => trainSeconds(times, sharedStages) / Math.max(1, epochs));
  return {
    startSeconds: first.times.startSeconds,
    testSeconds: typical(({ times }) => times.testSeconds),
    passSeconds: allPasses(first.times, changed, trials),
    sharedSeconds: typical(({ times }) => trainSeconds(times, 0, sharedStages)),
    epochSeconds: Math.max(0, unsharedEpochSeconds),
  };
}

/**
 * Total feature extraction time. The first trial's passes repeat for each value of a parameter that changes features.
 */
function allPasses(first: TrialTimes, changed: readonly ChangedTrial[], trials: number): number {
  const firstPasses = newPasses(first, new Set());
  if (firstPasses === 0) return 0;
  const known = new Set(first.stages.map(({ features }) => features));
  const others = changed.map(({ parameter, times }) => {
    const more = newPasses(times, known);
    return more === 0 ? 0 : (Math.min(trials, countOf(parameter)) - 1) * (more / firstPasses);
  });
  const times = others.reduce((product, more) => product * (1 + more), 1);
  return firstPasses * Math.min(trials, times);
}

/** Seconds that a trial needs for the features that are not cached yet. */
function newPasses({ stages }: TrialTimes, known: ReadonlySet<string>): number {
  const missing = stages.filter(({ features }) => !known.has(features));
  return missing.reduce((sum, stage) => sum + (stage.isStoredBefore ? 0 : stage.passSeconds), 0);
}
