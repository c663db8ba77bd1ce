// The folders in buckets that a command has listed. Their samples have mounted paths (datasets/storage/mounts.ts), which
// this maps back to objects.

import path from 'node:path';
import type { RemoteSample } from '@thaw/common/data/remote-files.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import type { BucketFolder } from '@thaw/datasets/storage/bucket-folder.ts';
import { mountedPath, withMount } from '@thaw/datasets/storage/mounts.ts';
import { type BucketRoot, bucketRoot } from '@thaw/fetching/remote-root.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { SampleLocation } from '../process/messages.ts';

export interface SampleObject extends RemoteSample {
  readonly root: BucketRoot;
  readonly bytes: number;
}

export class InputBuckets {
  readonly #s3: S3Environment;
  /** The listings of folders, tables and shards, by address. */
  readonly #sources = new Map<string, BucketFolder>();
  /** For objects that are named one by one: each bucket, with only the folders of those objects listed. */
  readonly #roots = new Map<string, BucketFolder>();

  constructor(s3: S3Environment) {
    this.#s3 = s3;
  }

  /** Calls `work` with the path of an address, at which nothing may exist. Throws the errors of a bucket. */
  async mount<T>(address: string, of: SampleFiles, work: (location: string) => Promise<T>): Promise<T> {
    const location = mountedPath(address);
    const isSample = of.extensions.has(path.extname(address).toLowerCase()) && !address.endsWith('/');
    const source = isSample ? null : await this.#source(address);
    const isFolder = source && source.entriesOf(location)?.length !== 0;
    const bucket = isFolder ? source : await this.include(address);
    return withMount(bucket.location, bucket, () => work(location));
  }

  /** Makes a single object known, if it exists. */
  async include(address: string): Promise<BucketFolder> {
    const root = address.split('/', 3).join('/');
    const { BucketFolder } = await import('@thaw/datasets/storage/bucket-folder.ts');
    const bucket = this.#roots.get(root) ?? new BucketFolder(bucketRoot(root, address, this.#s3), { field: root });
    this.#roots.set(root, bucket);
    await bucket.include(() => [mountedPath(address)]);
    return bucket;
  }

  /** Undefined if no listing has the sample. */
  objectOf({ file, piece }: SampleLocation): SampleObject | undefined {
    for (const bucket of [...this.#sources.values(), ...this.#roots.values()]) {
      const object = file.startsWith(`${bucket.location}/`) && bucket.sampleAt(file);
      if (!object) continue;
      const { bytes } = piece ?? object;
      return { root: bucket.root, path: bucket.objectPath(file), stamp: object.stamp, offset: piece?.offset, bytes };
    }
    return undefined;
  }

  async #source(address: string): Promise<BucketFolder> {
    // Imported lazily, so that local files are read sooner.
    const { listedBucket } = await import('@thaw/datasets/remote/bucket-source.ts');
    const bucket = this.#sources.get(address) ?? (await listedBucket(address, { field: address, s3: this.#s3 }));
    this.#sources.set(address, bucket);
    return bucket;
  }
}
