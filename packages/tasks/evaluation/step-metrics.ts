// Metrics that a training step computes in addition to the loss. They are packed into one vector with the step's batch
// statistics, so the gradient exchange can treat both as opaque.

import { fromFixedPoint, toFixedPoint } from '@thaw/common/wire/frames/announcement.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';

/** Metric names, in vector order. `correct` counts the samples whose top-1 class matches the label. */
export const stepMetrics = ['correct'] as const;

/** The sums of an epoch before its first step. */
export const noSums: EpochSums__Output = { count: 0, stepsSkipped: 0, learningRate: 0, totals: {} };

export type StepMetrics = Readonly<Record<(typeof stepMetrics)[number], number>>;

/** Packs a shard's metrics and batch statistics into one vector. `metrics` is null for an empty shard. */
export function packMetrics(metrics: StepMetrics | null, statistics: BigInt64Array): BigInt64Array {
  const joined = new BigInt64Array(stepMetrics.length + statistics.length);
  for (const [i, name] of stepMetrics.entries()) joined[i] = toFixedPoint(metrics?.[name] ?? 0);
  joined.set(statistics, stepMetrics.length);
  return joined;
}

/** The inverse of packMetrics(): returns the metric values by name, and the batch statistics. */
export function unpackMetrics(joined: BigInt64Array): {
  readonly metrics: Readonly<Record<string, number>>;
  readonly statistics: BigInt64Array;
} {
  return {
    metrics: Object.fromEntries(stepMetrics.map((name, i) => [name, fromFixedPoint(joined[i] ?? 0n)])),
    statistics: joined.subarray(stepMetrics.length),
  };
}
