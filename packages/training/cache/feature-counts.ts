// Feature cache counters: runs of the frozen prefix, hits and misses.

import type { FeatureChoice__Output } from '@thaw/proto/gen/thaw/v1/FeatureChoice.ts';
import type { Level } from './level.ts';
import { type CostsByLevel, costsOf, type Savings, savingsOf } from './level-costs.ts';

/** The result of verifying the rows that another process has cached, with per-sample timings. */
export type FeatureChoice = FeatureChoice__Output;

export interface FeatureCounts {
  /** Samples that ran through frozen layers, keyed by starting level: `pixels` or a cached boundary. */
  readonly computed: Map<string, number>;
  /** Cache hits during training and evaluation, per tier. */
  memoryHits: number;
  diskHits: number;
  sharedHits: number;
  /** Rows computed for one use, because they did not fit. */
  misses: number;
  /** Samples that were decoded, and cache hits on decoded samples. */
  decoded: number;
  inputHits: number;
  /** Disk entries with a checksum mismatch. */
  corrupt: number;
  /** Samples computed only to verify rows on disk, and the resulting decisions. */
  verified: number;
  choices: readonly FeatureChoice[];
  /** Costs of each level since the process started; takeCounts() does not reset them. */
  readonly costs: CostsByLevel;
  /** The savings that takeSavings() has returned so far. */
  reportedSavings: Savings;
}

const none = {
  memoryHits: 0,
  diskHits: 0,
  sharedHits: 0,
  misses: 0,
  decoded: 0,
  inputHits: 0,
  corrupt: 0,
  verified: 0,
  choices: [],
};

export function noFeatureCounts(): FeatureCounts {
  return { computed: new Map(), ...none, costs: new Map(), reportedSavings: { samples: 0, seconds: 0 } };
}

export function addMemoryHits(counts: FeatureCounts, level: Level, rows: number): void {
  counts.memoryHits += rows;
  costsOf(counts.costs, level).served += rows;
}

export function addComputed({ computed }: FeatureCounts, from: string, samples: number): void {
  if (samples > 0) computed.set(from, (computed.get(from) ?? 0) + samples);
}

/** Total number of samples that ran through frozen layers, from any starting level. */
export function samplesComputed({ computed }: FeatureCounts): number {
  return [...computed.values()].reduce((sum, samples) => sum + samples, 0);
}

/** Returns the counters and resets them. */
export function takeCounts(counts: FeatureCounts): FeatureCounts {
  const taken = { ...counts, computed: new Map(counts.computed) };
  counts.computed.clear();
  Object.assign(counts, none);
  return taken;
}

/** Returns the savings since the last call. If new timings lower the estimate, the increment is zero. */
export function takeSavings(counts: FeatureCounts): Savings {
  const { costs, reportedSavings: reported } = counts;
  const found = savingsOf(costs);
  const total = {
    samples: Math.max(reported.samples, found.samples),
    seconds: Math.max(reported.seconds, found.seconds),
  };
  counts.reportedSavings = total;
  return { samples: total.samples - reported.samples, seconds: total.seconds - reported.seconds };
}
