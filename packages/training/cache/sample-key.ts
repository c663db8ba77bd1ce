// Content-addressed sample keys. Runs, jobs and trainers share cached rows, and a modified file is a cache miss.

import { columnsOf, type DataManifest, identityOf, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { sampleKeyOf } from '@thaw/common/features/pack.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { isCopyRef, refKey, type SampleRef, takesAugmentation, usesCopy } from './level.ts';

/** Returns a sample's key (32 hex digits), or null if the manifest does not identify the sample's content. */
export type SampleKeyOf = (ref: SampleRef) => string | null;

export interface SampleKeyInputs {
  readonly manifest: Pick<DataManifest, 'sets'>;
  readonly data: Pick<ResolvedJob['data'], 'augment'>;
  readonly seed: number;
  /** The key of the copies' format, if features are computed from compact copies. */
  readonly copyKey?: string | undefined;
}

/** Creates the key function for a job. Without augmentation, a key is independent of the split and the seed. */
export function sampleKeys(
  { manifest, data: { augment }, seed, copyKey }: SampleKeyInputs,
  identify = identityOf,
): SampleKeyOf {
  const keyCache = new Map<string, string>();
  return (ref) => {
    const name = refKey(ref);
    const found = keyCache.get(name);
    if (found !== undefined) return found;
    const columns = columnsOf(manifest, ref.set);
    const content = identify(columns, ref.index);
    if (content === undefined) return null;
    const isAugmented = takesAugmentation(ref) && augment.length > 0;
    const timeRange = ref.window?.timeRange ?? timeRangeOf(columns, ref.index);
    // `framing` is the temporal offset and crop position of a test-time view. The property name is part of the key.
    const { framing } = ref;
    const augmentation = isAugmented ? { augment, seed, view: ref.view, id: columns.ids.at(ref.index) } : null;
    const copy = copyKey && usesCopy(ref) && !isCopyRef(ref) && { copyKey };
    const key = sampleKeyOf([content, augmentation, ...[timeRange, framing && { framing }, copy].filter(Boolean)]);
    keyCache.set(name, key);
    return key;
  };
}
