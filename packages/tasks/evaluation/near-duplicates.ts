// Records in an evaluation's totals which samples are near-duplicates of training samples.

import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { Tally, Totals } from './totals.ts';

export interface DuplicatePair {
  /** The rows of the evaluated sample and of the training sample. */
  readonly sample: number;
  readonly row: number;
  readonly likeness: number;
}

const name = 'nearDuplicates';

export function countNearDuplicate(tally: Tally, { sample, row, likeness }: DuplicatePair): void {
  tally.add(name, 1);
  tally.keep(name, { sample, rank: likeness, about: { row } });
}

/** Returns their number, and the most similar pairs. */
export function nearDuplicatesIn({ sums, kept }: Totals): { count: number; pairs: DuplicatePair[] } {
  const pairs = kept[name]?.samples.map(({ sample, rank, about }) => ({ sample, row: about.row ?? 0, likeness: rank }));
  return { count: (sums[name] ?? 0) / fixedPointScale, pairs: pairs ?? [] };
}
