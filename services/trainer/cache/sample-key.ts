// Identifies a sample by its content, so that two runs, two jobs and two trainers find each other's rows, and a file
// that has changed finds none.

import { createHash } from 'node:crypto';
import { canonicalJson } from '@thaw/common/data/digest.ts';
import { columnsOf, type DataManifest, identityOf, stretchOf } from '@thaw/common/data/manifest.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import { refKey, type SampleRef } from './level.ts';

export const sampleKeyBytes = 16;

/** Gives a sample's key: 32 hex digits, or null for a sample that the manifest only names. */
export type SampleKeyOf = (ref: SampleRef) => string | null;

export interface Sampled {
  readonly manifest: Pick<DataManifest, 'sets'>;
  readonly data: Pick<ResolvedJob['data'], 'augment'>;
  readonly seed: number;
}

/**
 * Makes the keys of a job's samples. Without augmentation a sample has the same key in every set and for every seed.
 */
export function sampleKeys({ manifest, data: { augment }, seed }: Sampled, identify = identityOf): SampleKeyOf {
  const known = new Map<string, string>();
  return (ref) => {
    const columns = columnsOf(manifest, ref.set);
    const content = identify(columns, ref.index);
    if (content === undefined) return null;
    const isVaried = ref.set === 'train' && augment.length > 0;
    const stretch = ref.window?.stretch ?? stretchOf(columns, ref.index);
    const { framing } = ref;
    const name = isVaried || stretch || framing ? refKey(ref) : content;
    const found = known.get(name);
    if (found !== undefined) return found;
    const variation = isVaried ? { augment, seed, view: ref.view, id: columns.ids.at(ref.index) } : null;
    const key = keyOf([content, variation, ...(stretch ? [stretch] : []), ...(framing ? [{ framing }] : [])]);
    known.set(name, key);
    return key;
  };
}

/** The key of a whole sample as it is. `content`: the digest of its bytes, as manifests list it. */
export function plainSampleKey(content: string): string {
  return keyOf([content, null]);
}

function keyOf(facts: readonly unknown[]): string {
  return createHash('sha256')
    .update(canonicalJson(facts))
    .digest('hex')
    .slice(0, 2 * sampleKeyBytes);
}
