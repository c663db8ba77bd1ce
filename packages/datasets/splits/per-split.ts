// Builds a record with one value for each split.
import type { SplitName } from '@thaw/common/data/manifest.ts';

export function perSplit<Value>(valueFor: (set: SplitName) => Value): Record<SplitName, Value> {
  return { train: valueFor('train'), validation: valueFor('validation'), test: valueFor('test') };
}
