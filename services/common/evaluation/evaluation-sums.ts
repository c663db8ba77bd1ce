// Aggregates an evaluation over the parts of a split. Sums are integers, so metrics do not depend on which trainer
// computed which part. Only the objective knows the meaning of each named sum.

import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { addTotals, type Totals } from './totals.ts';

export interface EvaluationSums extends Totals {
  readonly count: number;
  readonly badSamples: number;
}

/** Checks that a member reported exactly the parts assigned to it. Returns the problem, or null. */
export function partsProblem(
  { parts }: Evaluated__Output,
  { member, partOwners }: { readonly member: number; readonly partOwners: readonly number[] },
): string | null {
  const expectedCount = partOwners.filter((owner) => owner === member).length;
  const found = new Set(parts.map(({ part }) => part));
  if (parts.length !== expectedCount || found.size !== expectedCount) {
    return `reported ${parts.length} parts (${found.size} distinct); expected ${expectedCount}`;
  }
  const foreign = parts.find(({ part }) => partOwners[part] !== member);
  return foreign
    ? `reported part ${foreign.part}, which belongs to member ${partOwners[foreign.part] ?? 'none'}`
    : null;
}

/**
 * Adds the sums of several splits. Drops `kept`, the top-ranked samples such as the worst mistakes, because their
 * indices refer to a single split.
 */
export function sumsOfAll(all: readonly EvaluationSums[]): EvaluationSums {
  return {
    count: all.reduce((sum, one) => sum + one.count, 0),
    badSamples: all.reduce((sum, one) => sum + one.badSamples, 0),
    ...addTotals(all.map(({ sums, counts }) => ({ sums, counts, kept: {} }))),
  };
}

/** Adds the members' reports. `all` contains the validated report of every member. */
export function sumEvaluated(all: readonly Evaluated__Output[]): EvaluationSums {
  const parts = all.flatMap((one) => one.parts);
  return {
    count: parts.reduce((sum, part) => sum + part.count, 0),
    badSamples: parts.reduce((sum, part) => sum + part.badSamples, 0),
    ...addTotals([...parts, ...all.map(({ counts }) => ({ sums: {}, counts, kept: {} }))]),
  };
}
