// Marks undefined per-class metrics (0/0) for display. Reports store 0 for them, so that programs can compare values.

import type { ClassMetrics } from '../../evaluation/measurements.ts';

/** Returns the metrics with NaN for a class without samples, and NaN precision for a class that was never predicted. */
export function withUndefinedAsNaN({ precision, recall, f1, support, predicted = 1 }: ClassMetrics) {
  if (support === 0) return { precision: Number.NaN, recall: Number.NaN, f1: Number.NaN };
  return { precision: predicted === 0 ? Number.NaN : precision, recall, f1 };
}
