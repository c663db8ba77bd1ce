// Common names of dataset splits.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';

const sets: ReadonlyMap<string, SplitName> = new Map([
  ['train', 'train'],
  ['training', 'train'],
  ['val', 'validation'],
  ['valid', 'validation'],
  ['validation', 'validation'],
  ['test', 'test'],
  ['testing', 'test'],
]);

/** Returns the split that a name such as "Train" or "val" refers to. */
export function splitNamed(name: string): SplitName | undefined {
  return sets.get(nameKey(name).toLowerCase());
}
