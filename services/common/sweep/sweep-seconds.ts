// Estimates a sweep's total duration. Shared work counts once, and epochs pruned by halving do not count. Pure.

import type { SweepCost, SweepShape } from './cost.ts';
import type { SweepSpec } from './schema.ts';

/** Estimated seconds with `atOnce` concurrent trials; null if the trainers' speed is unknown. */
export function sweepSeconds(
  { minutes }: Pick<SweepSpec, 'minutes'>,
  { times, epochs }: Pick<SweepShape, 'times' | 'epochs'>,
  { rounds, sharedRuns }: Pick<SweepCost, 'rounds' | 'sharedRuns'>,
  atOnce: number,
): number | null {
  if (!times) return null;
  const { startSeconds, testSeconds, passSeconds, sharedSeconds, epochSeconds } = times;
  const training = rounds.reduce((sum, round) => {
    const one = startSeconds + round.epochs * epochSeconds;
    return sum + Math.ceil(round.trials / atOnce) * one;
  }, 0);
  const ending = startSeconds + testSeconds;
  const all = passSeconds + sharedRuns * sharedSeconds + training;
  // After the time budget, only the best trial continues.
  const most = minutes === undefined ? all : Math.min(all, 60 * minutes + startSeconds + epochs * epochSeconds);
  return most + ending;
}
