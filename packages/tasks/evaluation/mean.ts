// The mean that metrics use.

import { sumOf } from '@thaw/common/data/sum.ts';

/** The mean of no values is 0. */
export function meanOf(values: readonly number[]): number {
  return sumOf(values) / Math.max(1, values.length);
}
