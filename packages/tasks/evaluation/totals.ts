// Evaluation accumulators that add up exactly, no matter which trainer computed which part. They are the only
// evaluation data sent between processes. This file treats their names as opaque.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { EvaluatedPart__Output } from '@thaw/proto/gen/thaw/v1/EvaluatedPart.ts';
import type { KeptSample__Output } from '@thaw/proto/gen/thaw/v1/KeptSample.ts';
import { addSparse, type SparseCounts, sparseOfMap } from './sparse-counts.ts';

/** Accumulators by name. `sums` are in fixed point, in units of 2^-24. */
export type Totals = Pick<EvaluatedPart__Output, 'sums' | 'counts' | 'kept'>;

/** A sample whose prediction is retained for display, such as one of the worst errors. */
export type KeptSample = KeptSample__Output;

/** Accumulates the totals of one evaluation part (see data/evaluation-parts.ts). */
export interface Tally {
  add(name: string, amount: number): void;
  /** Increments a cell of a sparse histogram. `by` must be an integer. */
  count(name: string, cell: number, by?: number): void;
  /** Retains a sample if it is among the top-ranked samples under `name`. */
  keep(name: string, sample: KeptSample): void;
  totals(): Totals;
}

/** Maximum number of samples retained per part. */
const retainedPerPartMax = 8;
/** Maximum number of samples retained per split. */
export const retainedMax = 24;

export function newTally(): Tally {
  const sums: Totals['sums'] = {};
  const counts = new Map<string, Map<number, number>>();
  const reportSamples: Record<string, { samples: KeptSample[] }> = {};
  return {
    add(name, amount) {
      sums[name] = (sums[name] ?? 0) + Math.round(amount * fixedPointScale);
    },
    count(name, cell, by = 1) {
      const cells = counts.get(name) ?? new Map<number, number>();
      counts.set(name, cells);
      if (by !== 0) cells.set(cell, (cells.get(cell) ?? 0) + by);
    },
    keep(name, sample) {
      const { samples } = reportSamples[name] ?? { samples: [] };
      reportSamples[name] = { samples };
      const at = samples.findIndex((other) => byRank(sample, other) < 0);
      samples.splice(at < 0 ? samples.length : at, 0, sample);
      if (samples.length > retainedPerPartMax) samples.pop();
    },
    totals: () => ({
      sums,
      counts: Object.fromEntries(Array.from(counts, ([name, cells]) => [name, sparseOfMap(cells)])),
      kept: reportSamples,
    }),
  };
}

/** Adds the totals of several parts. The sum does not depend on the order of `all`. */
export function addTotals(all: readonly Totals[]): Totals {
  const sums = addedByName(
    all.map((one) => one.sums),
    (amounts) => amounts.reduce((sum, amount) => sum + amount, 0),
  );
  for (const [name, sum] of Object.entries(sums)) {
    invariant(Number.isSafeInteger(sum), `the sum ${sum} of ${name} is not a safe integer`);
  }
  return {
    sums,
    counts: addedByName(
      all.map((one) => one.counts),
      addSparse,
    ),
    kept: addedByName(
      all.map((one) => one.kept),
      (lists) => ({
        samples: lists
          .flatMap(({ samples }) => samples)
          .sort(byRank)
          .slice(0, retainedMax),
      }),
    ),
  };
}

function addedByName<Value>(
  all: readonly Readonly<Record<string, Value>>[],
  add: (values: readonly Value[]) => Value,
): Record<string, Value> {
  const names = new Set(all.flatMap((one) => Object.keys(one)));
  return Object.fromEntries([...names].sort().map((name) => [name, add(all.flatMap((one) => one[name] ?? []))]));
}

function byRank(one: KeptSample, other: KeptSample): number {
  return other.rank - one.rank || one.sample - other.sample;
}

/** Validates received top-ranked samples against a split of `size` samples. Returns the problem, or null. */
export function retainedSamplesProblem(samples: readonly KeptSample[], size: number): string | null {
  if (samples.length > retainedPerPartMax) return `${samples.length} samples; expected at most ${retainedPerPartMax}`;
  const invalid = samples.find(({ sample, rank }) => sample >= size || Number.isNaN(rank));
  return invalid ? `an invalid sample: ${JSON.stringify(invalid)}` : null;
}

/** The empty histogram, for a name that was never counted. */
export const noCounts: SparseCounts = { cells: [], counts: [] };
