// Prepares figures of a class for people: a ratio of nothing has no value. Reports hold 0 there, so that programs can
// compare them.

import type { ClassMetrics } from '../../results/figures.ts';

/**
 * The figures with NaN for a class without samples, where nothing was measured, and for the precision of a class that
 * none was taken for.
 */
export function definedOfClass({ precision, recall, f1, support, predicted = 1 }: ClassMetrics) {
  if (support === 0) return { precision: Number.NaN, recall: Number.NaN, f1: Number.NaN };
  return { precision: predicted === 0 ? Number.NaN : precision, recall, f1 };
}
