// Checks that a bucket still has the objects of a stored manifest, with the same ETags.

import { type DataManifest, type SetName, splitNames } from '@thaw/common/data/manifest.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import type { ChangedSample } from '../changed-sample.ts';
import { BucketFolder } from '../storage/bucket-folder.ts';

export interface UnavailableSample {
  readonly split: SetName;
  readonly index: number;
  readonly id: string;
  readonly reason: string;
}

/**
 * Returns the samples whose objects were deleted or replaced. `current` is the manifest of a listing that
 * has just been made, if there is one. Only the folders of files that it does not confirm are listed again.
 */
export async function changedObjects(
  root: BucketRoot,
  stored: DataManifest,
  current: DataManifest | undefined,
): Promise<(UnavailableSample & ChangedSample)[]> {
  const unconfirmed = new Map(stampedPaths(stored));
  for (const [path, stamp] of current ? stampedPaths(current) : []) {
    if (unconfirmed.get(path) === stamp) unconfirmed.delete(path);
  }
  const bucket = new BucketFolder(root, { field: 'spec.data.source' });
  await bucket.include(() => Array.from(unconfirmed.keys(), (path) => `${bucket.location}/${path}`));
  return splitNames.flatMap((split) => {
    const { ids, paths } = stored.sets[split];
    return Array.from(paths).flatMap((path, index) => {
      if (!unconfirmed.has(path)) return [];
      const object = bucket.sampleAt(`${bucket.location}/${path}`);
      if (object && object.stamp === unconfirmed.get(path)) return [];
      const change = object ? 'has been modified' : 'is missing';
      const id = ids.at(index) as string;
      return [{ split, index, id, reason: `the object ${change}`, file: root.fileAt(path).shown, change } as const];
    });
  });
}

function* stampedPaths({ sets }: DataManifest): Generator<[path: string, stamp: string | undefined]> {
  for (const { paths, stamps } of splitNames.map((set) => sets[set])) {
    for (let row = 0; row < paths.length; row++) yield [paths.at(row) as string, stamps?.at(row)];
  }
}
