// Finds exact duplicates, and their conflicting labels. The digests already exist, so all samples are compared,
// however many there are.

import type { DigestColumn } from '@thaw/common/data/columns.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { digestOrder } from '@thaw/common/data/hash-order.ts';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { plurality } from '../formats/shared/votes.ts';

export interface HashedSample {
  readonly id: string;
  readonly label: string;
  readonly sha256: string;
  /** The sample's time range, if it is not the whole file. */
  readonly timeRange?: TimeRange | undefined;
}

const copiesNamedMax = 3;

/** Returns the sorted indices of the samples whose digest is not unique. Even a large dataset has few. */
export function duplicateIndices({ bytes, length }: DigestColumn): Uint32Array {
  const width = bytes.length / Math.max(1, length);
  const order = digestOrder(bytes, width);
  const isSame = (a = 0, b = 0): boolean =>
    bytes.compare(bytes, b * width, (b + 1) * width, a * width, (a + 1) * width) === 0;
  return order
    .filter((index, i) => {
      const equalsPrevious = i > 0 && isSame(index, order[i - 1]);
      return equalsPrevious || (i + 1 < order.length && isSame(index, order[i + 1]));
    })
    .sort();
}

/** Returns the ids of the samples whose label is not the most frequent one among their exact copies. A tie includes all. */
export function contradictedIds(all: readonly HashedSample[]): Set<string> {
  const samples = all.filter(({ timeRange }) => timeRange === undefined);
  const contradicted = [...groupBy(samples, ({ sha256 }) => sha256).values()].flatMap((copies) => {
    const winner = plurality(copies, ({ label }) => label);
    return copies.filter(({ label }) => label !== winner?.label);
  });
  return new Set(contradicted.map(({ id }) => id));
}

/**
 * Warns about duplicates with conflicting labels. Time ranges of one file may have different labels. `noun` replaces
 * "file" for samples that have no file of their own.
 */
export function duplicateWarnings(all: readonly HashedSample[], noun = 'file'): string[] {
  const samples = all.filter(({ timeRange }) => timeRange === undefined);
  const firsts = new Map<string, HashedSample>();
  const conflicts = new Map<string, readonly [HashedSample, HashedSample]>();
  for (const sample of samples) {
    const first = firsts.get(sample.sha256);
    if (first === undefined) firsts.set(sample.sha256, sample);
    else if (first.label !== sample.label && !conflicts.has(sample.sha256))
      conflicts.set(sample.sha256, [first, sample]);
  }
  const named = [...conflicts.values()].map(
    ([one, other]) => `${one.id} (${one.label}) = ${other.id} (${other.label})`,
  );
  if (named.length === 0) return [];
  const more = named.length > copiesNamedMax ? `, and ${named.length - copiesNamedMax} more` : '';
  const what = named.length === 1 ? `1 ${noun} is` : `${named.length} ${noun}s are`;
  const problem = 'duplicated in more than one class, so one of the labels is wrong';
  return [`${what} ${problem}: ${named.slice(0, copiesNamedMax).join(', ')}${more}`];
}
