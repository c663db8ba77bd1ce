// Checks that a bucket still has the objects of a stored manifest, with the same ETags.

import { type DataManifest, splitNames } from '@thaw/common/data/manifest.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import type { ChangedSample } from '../changed-sample.ts';
import { BucketFolder } from '../storage/bucket-folder.ts';

/**
 * Returns the first object that was deleted or replaced; null if none was. `current` is the manifest of a listing that
 * has just been made, if there is one. Only the folders of files that it does not confirm are listed again.
 */
export async function firstChangedObject(
  root: BucketRoot,
  stored: DataManifest,
  current: DataManifest | undefined,
): Promise<ChangedSample | null> {
  const unconfirmed = new Map(stampedPaths(stored));
  for (const [path, stamp] of current ? stampedPaths(current) : []) {
    if (unconfirmed.get(path) === stamp) unconfirmed.delete(path);
  }
  const bucket = new BucketFolder(root, { field: 'spec.data.source' });
  await bucket.include(() => Array.from(unconfirmed.keys(), (path) => `${bucket.location}/${path}`));
  for (const [path, stamp] of unconfirmed) {
    const object = bucket.sampleAt(`${bucket.location}/${path}`);
    if (object && object.stamp === stamp) continue;
    return { file: root.fileAt(path).shown, change: object ? 'has been modified' : 'is missing' };
  }
  return null;
}

function* stampedPaths({ sets }: DataManifest): Generator<[path: string, stamp: string | undefined]> {
  for (const { paths, stamps } of splitNames.map((set) => sets[set])) {
    for (let row = 0; row < paths.length; row++) yield [paths.at(row) as string, stamps?.at(row)];
  }
}
