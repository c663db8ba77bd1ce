// Interprets the near-duplicates that trainers have found in an evaluation (ADR 55).

import { sumOf } from '@thaw/common/data/sum.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { leakOf } from '@thaw/results/metric-text.ts';
import { sumEvaluated } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import { nearDuplicatesIn } from '@thaw/tasks/evaluation/near-duplicates.ts';
import type { JobState } from '../state/state.ts';

export function leftOutIn(evaluated: readonly Evaluated__Output[]): number {
  return sumOf(evaluated.flatMap(({ parts }) => parts.map(({ leftOut = 0 }) => leftOut)));
}

/** Returns the reason why a validation has no samples to score, or null if it has some. */
export function emptyValidation(evaluated: readonly Evaluated__Output[]): string | null {
  const leftOut = leftOutIn(evaluated);
  if (leftOut === 0 || evaluated.some(({ parts }) => parts.some(({ count }) => count > 0))) return null;
  return (
    `all ${leftOut} validation samples are near-duplicates of training samples, so no epoch can be judged; ` +
    'hold out other samples, or accept a score that is labeled as leaky with `--set data.split.official=true`'
  );
}

/** Counts the scored test samples that are related to training samples. Both ways of finding them give a lower bound. */
export function testLeak({ plan }: JobState, evaluated: readonly Evaluated__Output[]): { readonly leaked?: number } {
  const scored = nearDuplicatesIn(sumEvaluated(evaluated)).count - leftOutIn(evaluated);
  return leakOf({ leaked: Math.max(scored, plan.reading?.leaked ?? 0) });
}
