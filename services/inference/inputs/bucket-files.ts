// Lists the samples at an s3:// address for `thaw predict`, and downloads them a few at a time, so that a folder may be
// larger than the disk.

import { randomUUID } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import path from 'node:path';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { framesAmong } from '@thaw/common/data/frames/frame-names.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { isSampleFile } from '@thaw/datasets/formats/data-path.ts';
import { animatedClips } from '@thaw/datasets/formats/folders/animations.ts';
import { withFrameFolders } from '@thaw/datasets/formats/folders/frame-folders.ts';
import { copySample } from '@thaw/datasets/remote/local-copy.ts';
import { filesOf } from '@thaw/datasets/remote/remote-files.ts';
import { BucketFolder } from '@thaw/datasets/storage/bucket-folder.ts';
import { withMount } from '@thaw/datasets/storage/mounts.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';

export interface DownloadableFile {
  readonly name: string;
  /** The absolute path, which for a sample in a bucket exists only after its download. */
  readonly file: string;
  readonly download?: () => Promise<void>;
}

export interface BucketAccess {
  readonly s3: S3Environment;
  /** The folder for downloads. */
  readonly folder: string;
}

/** Returns the samples of an object or a prefix, or the reason why there are none. Throws the errors of a bucket. */
export async function filesInBucket(
  address: string,
  of: SampleFiles,
  access: BucketAccess,
): Promise<DownloadableFile[] | string> {
  const bucketAt = (folder: string) => new BucketFolder(bucketRoot(folder, address, access.s3), { field: address });
  const [, parent, name = ''] = /^(s3:\/\/.+)\/([^/]+)\/?$/.exec(address) ?? [];
  const own = bucketAt(address);
  if (!isSampleFile(of, name) || address.endsWith('/')) await own.listAll();
  const listing = withFrameFolders(await own.walk(own.location), of);
  const all = Array.from(listing.files);
  const animations = new Set(await withMount(own.location, own, () => animatedClips(own.location, all, of)));
  const keys = all.filter((key) => isSampleFile(of, key) || animations.has(key));
  if (keys.length > 0) return keys.map((key) => remoteFile(own, key, access));
  const isFrames = of.readsFrameFolders && framesAmong(listing.files).length > 0;
  if (parent === undefined || (all.length > 0 && !isFrames))
    return `contains no ${of.noun} (${[...of.extensions].join(' ')})`;
  const [above, key] = [bucketAt(parent), isFrames ? `${name}/` : name];
  await above.include(() => [`${above.location}/${key}`]);
  if (!above.sampleAt(`${above.location}/${key}`)) return 'does not exist';
  if (/\.(csv|tsv|jsonl?|ndjson|parquet|tar|tgz)$/i.test(key))
    return `is a table or an archive, but only ${of.noun} files are read from a bucket; download it first`;
  return [remoteFile(above, key, access)];
}

function remoteFile(bucket: BucketFolder, key: string, { folder }: BucketAccess): DownloadableFile {
  // A folder of frames is downloaded as the video that it represents.
  const file = path.join(folder, randomUUID() + (isFrameFolder(key) ? '' : path.extname(key)));
  const download = async (): Promise<void> => {
    const location = `${bucket.location}/${key}`;
    const sample = { ...bucket.sampleAt(location), path: bucket.objectPath(location) };
    const handle = await open(file, 'w');
    await copySample(filesOf(bucket.root, true), sample, handle).finally(() => handle.close());
  };
  return { name: `${bucket.root.shown}/${key}`, file, download };
}

export interface Downloads {
  readonly groupSize: number;
  /** Reports a sample that cannot be downloaded. */
  readonly refuse: (name: string, reason: string) => void;
}

/**
 * Yields the samples in order, in groups whose files exist until the next group is requested. That group is downloaded
 * meanwhile. Throws StorageFailed.
 */
export async function* downloadedGroups<Sample extends DownloadableFile>(
  samples: readonly Sample[],
  { groupSize, refuse }: Downloads,
): AsyncGenerator<Sample[]> {
  const start = (first: number) => {
    const reasons = Promise.all(samples.slice(first, first + groupSize).map(downloadFailure));
    reasons.catch(() => undefined); // thrown below, in order
    return reasons;
  };
  let next = start(0);
  try {
    for (let first = 0; first < samples.length; first += groupSize) {
      const [group, reasons] = [samples.slice(first, first + groupSize), await next];
      next = start(first + groupSize);
      for (const [i, reason] of reasons.entries()) if (reason !== null) refuse((group[i] as Sample).name, reason);
      yield group.filter((_, i) => reasons[i] === null);
      await Promise.all(group.map(({ file, download }) => download && rm(file, { force: true })));
    }
  } finally {
    // The caller deletes the folder, in which a download must not create a file afterward.
    await next.catch(() => undefined);
  }
}

async function downloadFailure({ name, file, download }: DownloadableFile): Promise<string | null> {
  try {
    await download?.();
    return null;
  } catch (thrown) {
    if (thrown instanceof ThawError) return `cannot be downloaded: ${thrown.message}`;
    const isOfDisk = (thrown as NodeJS.ErrnoException).syscall !== undefined;
    throw isOfDisk ? storageFailed(thrown, path.dirname(file), `downloading ${name}`) : thrown;
  }
}
