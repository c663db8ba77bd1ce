// Aggregates an evaluation over the parts of a split. Sums are integers, so metrics do not depend on which trainer
// computed which part. Only the objective knows the meaning of each named sum.

import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { sparseProblem } from './sparse-counts.ts';
import { addTotals, retainedSamplesProblem, type Totals } from './totals.ts';

/** Maximum number of groups that jackknife.ts divides a split into. */
export const jackknifeGroupsMax = 30;

export interface EvaluationSums extends Totals {
  readonly count: number;
  readonly badSamples: number;
  /** The sums of each nonempty jackknife group, in order, and the number of units in the split. */
  readonly jackknife?: { readonly units: number; readonly groups: readonly EvaluationSums[] };
}

/** Checks that a member reported exactly the parts assigned to it. Returns the problem, or null. */
export function partsProblem(
  { parts, jackknife }: Evaluated__Output,
  { member, partOwners }: { readonly member: number; readonly partOwners: readonly number[] },
): string | null {
  const expectedCount = partOwners.filter((owner) => owner === member).length;
  const found = new Set(parts.map(({ part }) => part));
  if (parts.length !== expectedCount || found.size !== expectedCount) {
    return `reported ${parts.length} parts (${found.size} distinct); expected ${expectedCount}`;
  }
  const invalid = jackknife?.groups.find(
    ({ part, counts }) =>
      part >= jackknifeGroupsMax || Object.values(counts).some((one) => sparseProblem(one, 2 ** 32)),
  );
  if (invalid) return `reported an invalid jackknife group ${invalid.part}`;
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
    ...sumJackknives(all),
  };
}

function sumJackknives(all: readonly Evaluated__Output[]): Pick<EvaluationSums, 'jackknife'> {
  const reported = all.flatMap(({ jackknife }) => jackknife ?? []);
  if (!reported[0]) return {};
  const pieces = reported.flatMap(({ groups }) => groups);
  const numbers = [...new Set(pieces.map(({ part }) => part))].sort((a, b) => a - b);
  const groups = numbers.map((number) => sumsOfAll(pieces.filter(({ part }) => part === number)));
  return { jackknife: { units: reported[0].units, groups } };
}

/** Checks each part for its loss, then with the task's own `check`, and then its retained samples. */
export function problemInParts(
  { parts }: Evaluated__Output,
  samples: number,
  check?: (part: Evaluated__Output['parts'][number]) => string | null,
): string | null {
  for (const part of parts) {
    const problem =
      (part.count > 0 && !('loss' in part.sums) ? 'has no sum of loss' : null) ??
      check?.(part) ??
      retainedSamplesProblem(part.kept.mistakes?.samples ?? [], samples);
    if (problem) return `reported part ${part.part}, which ${problem}`;
  }
  return null;
}
