// Estimates a sweep's total duration. Shared work counts once, and epochs pruned by halving do not count. Pure.

import type { SweepCost, SweepShape } from './cost.ts';
import type { SweepSpec } from './schema.ts';

/** Estimated seconds with `concurrency` concurrent trials; null if the trainers' speed is unknown. */
export function sweepSeconds(
  { minutes }: Pick<SweepSpec, 'minutes'>,
  { times, epochs }: Pick<SweepShape, 'times' | 'epochs'>,
  { rounds, sharedRuns }: Pick<SweepCost, 'rounds' | 'sharedRuns'>,
  concurrency: number,
): number | null {
  if (!times) return null;
  const { startSeconds, testSeconds, passSeconds, sharedSeconds, epochSeconds } = times;
  const training = rounds.reduce((sum, round) => {
    const trialSeconds = startSeconds + round.epochs * epochSeconds;
    return sum + Math.ceil(round.trials / concurrency) * trialSeconds;
  }, 0);
  const ending = startSeconds + testSeconds;
  const uncappedSeconds = passSeconds + sharedRuns * sharedSeconds + training;
  // After the time budget, only the best trial continues.
  const cappedSeconds =
    minutes === undefined
      ? uncappedSeconds
      : Math.min(uncappedSeconds, 60 * minutes + startSeconds + epochs * epochSeconds);
  return cappedSeconds + ending;
}
