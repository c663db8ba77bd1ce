// Divides the samples of all splits into the folds of a label review. Related samples often share a wrong label, and
// would vouch for each other, so they share a fold.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { type DataManifest, fileNameOf } from '@thaw/common/data/manifest.ts';
import type { ReviewedSample } from './label-scores.ts';

export const reviewFoldCount = 5;

/** Each group goes to the fold with the fewest samples of its classes so far. Copies without a group stay together too. */
export function reviewFolds(
  { sets, classes }: Pick<DataManifest, 'sets' | 'classes'>,
  samples: readonly ReviewedSample[],
) {
  const labels = Int32Array.from(samples, ({ set, index }) => sets[set].labels[index] as number);
  const units = groupBy(samples.keys(), (sample) => {
    const { set, index } = samples[sample] as ReviewedSample;
    const { groups, contents } = sets[set];
    const group = groups?.at(index);
    return group ? `group ${group}` : (contents?.at(index) ?? `file ${fileNameOf(sets[set], index)}`);
  });
  const folds = new Uint8Array(samples.length);
  const counts = Array.from({ length: reviewFoldCount }, () => new Uint32Array(classes.length));
  for (const unit of units.values()) {
    const loads = counts.map((own) => unit.reduce((sum, sample) => sum + (own[labels[sample] as number] as number), 0));
    const fold = loads.indexOf(Math.min(...loads));
    const own = counts[fold] as Uint32Array;
    for (const sample of unit) {
      const label = labels[sample] as number;
      folds[sample] = fold;
      own[label] = (own[label] as number) + 1;
    }
  }
  return { labels, folds };
}
