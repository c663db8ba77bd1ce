// Finds exact duplicates across splits (data leakage) or across classes (conflicting labels). The digests already
// exist, so all samples are compared, however many there are.

import type { DigestColumn } from '@thaw/common/data/columns.ts';
import { digestOrder } from '@thaw/common/data/hash-order.ts';
import { type SplitName, splitNames, type TimeRange } from '@thaw/common/data/manifest.ts';

export interface HashedSample {
  readonly id: string;
  readonly label: string;
  readonly set: SplitName;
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

/** Returns the warnings. `noun` replaces "file" for samples that have no file of their own. */
export function duplicateWarnings(samples: readonly HashedSample[], noun = 'file'): string[] {
  return [leakageWarning(samples, noun), labelsWarning(samples, noun)].filter((warning) => warning !== null);
}

/**
 * Returns a warning about duplicates with conflicting labels, or null. Time ranges of one file may have different
 * labels.
 */
function labelsWarning(all: readonly HashedSample[], noun: string): string | null {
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
  return pairsWarning(named, noun, 'duplicated in more than one class, so one of the labels is wrong');
}

/**
 * Returns a warning about duplicates across splits, or null. They may be intended, as in a baseline or an overfitting
 * test.
 */
export function leakageWarning(samples: readonly HashedSample[], noun = 'file'): string | null {
  const firsts = new Map<string, HashedSample>();
  const inOrder = splitNames.flatMap((name) => samples.filter(({ set }) => set === name));
  const copies: (readonly [HashedSample, HashedSample])[] = [];
  for (const sample of inOrder) {
    const first = firsts.get(sample.sha256);
    if (first === undefined) firsts.set(sample.sha256, sample);
    else if (first.set !== sample.set) copies.push([sample, first]);
  }
  const named = copies.map(([one, other]) => `${one.set} ${one.id} = ${other.set} ${other.id}`);
  return pairsWarning(named, noun, 'duplicated across splits, which inflates evaluation metrics');
}

function pairsWarning(pairs: readonly string[], noun: string, problem: string): string | null {
  if (pairs.length === 0) return null;
  const more = pairs.length > copiesNamedMax ? `, and ${pairs.length - copiesNamedMax} more` : '';
  const what = pairs.length === 1 ? `1 ${noun} is` : `${pairs.length} ${noun}s are`;
  return `${what} ${problem}: ${pairs.slice(0, copiesNamedMax).join(', ')}${more}`;
}
