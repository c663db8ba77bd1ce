// Chooses the samples that `thaw evaluate` scores. As in a job's test, they are held out and their files exist.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { isMountedPath, kindOf } from '@thaw/datasets/storage/mounts.ts';
import type { ListedPiece } from './list-pieces.ts';

export interface SampleChoice {
  /** Set if only one of the dataset's splits is scored. */
  readonly split?: SplitName;
  /** The ids of the samples whose files do not exist. */
  readonly missing?: readonly string[];
}

/** Throws SourceNotFound if all files are missing. */
export function scoredSamples(
  listed: readonly ListedPiece[],
  warn?: (warning: string) => void,
): SampleChoice & { readonly samples: readonly ListedPiece[] } {
  const inSplit = (name: SplitName) => listed.filter(({ set }) => set === name);
  const trained = inSplit('train').length;
  const split = trained > 0 ? (['test', 'validation'] as const).find((name) => inSplit(name).length > 0) : undefined;
  const chosen = split ? inSplit(split) : listed;
  const all = plural(listed.length, 'sample');
  if (split) warn?.(`the data has a train split, so only its ${split} split is evaluated: ${chosen.length} of ${all}`);
  else if (trained > 0) warn?.(`the train split has ${trained} of ${all}, so the metrics are not those of a test`);
  // A missing object is reported when it is downloaded.
  const missing = new Set(chosen.filter(({ file, piece }) => !piece && !isMountedPath(file) && !kindOf(file)));
  const [first] = missing;
  if (first && missing.size === chosen.length)
    throw new ThawError('SourceNotFound', `DATA: ${first.file} cannot be read: none of the listed files exists`);
  return {
    ...(split && { split }),
    ...(first && { missing: Array.from(missing, ({ id }) => id) }),
    samples: chosen.filter((one) => !missing.has(one)),
  };
}
