// Mounts the dataset that a source in a bucket names, so that it is read like one on a disk.

import path from 'node:path';
import { type Column, DigestColumn } from '@thaw/common/data/columns.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelKind, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import type { StampedFiles } from '../digests/digest-files.ts';
import { expandPath } from '../formats/brace-expansion.ts';
import { isApartFromMedia } from '../formats/joins/dataset-files.ts';
import { duplicateIndices } from '../splits/duplicates.ts';
import { BucketFolder, type BucketOptions } from '../storage/bucket-folder.ts';
import { mountedPath, withMount } from '../storage/mounts.ts';

export interface MountOptions extends BucketOptions {
  readonly s3?: S3Environment | undefined;
  /** True if the source is one object, whatever its name. */
  readonly isFile?: boolean;
}

/** Extensions that identify a key as an object instead of a folder. */
const fileNames = /\.(csv|tsv|txt|jsonl?|ndjson|parquet|tar|tgz|gz|zip|xlsx?)$/i;
/** A table may lie at the top of a bucket with unrelated data. Beyond this, only the folders that it names are listed. */
const objectsNearFileMax = 3_000_000;

/** Throws NotSupported for annotations of images, because reading those requires the header of every image. */
export function requireBucketLabels(source: string, labels: LabelKind | undefined, field = 'spec.data.source'): void {
  if (!labelRules(labels).imageAnnotation) return;
  const found = `${source} is in a bucket, but annotations of images can only be read locally`;
  throw new ThawError('NotSupported', `${field}: ${found}; download the data and use file:PATH`);
}

/** Calls `work` with the path of the source. Throws JobInvalid, SourceNotFound or SettingInvalid. */
export async function withBucketSource<T>(
  source: string,
  options: MountOptions,
  work: (location: string, bucket: BucketFolder) => Promise<T>,
): Promise<T> {
  const bucket = await listedBucket(source, options);
  const location = mountedPath(source);
  // A bucket has no empty folders, so a prefix without objects is a wrong one.
  if ((bucket.kindOf(location) === null || bucket.entriesOf(location)?.length === 0) && !expandPath(source))
    throw new ThawError('SourceNotFound', `${options.field}: ${source} does not exist`);
  return withMount(bucket.location, bucket, () => work(location, bucket));
}

/** Lists the folder that contains a source's samples. */
export async function listedBucket(source: string, options: MountOptions): Promise<BucketFolder> {
  const open = (folder: string) => new BucketFolder(bucketRoot(folder, options.field, options.s3 ?? {}), options);
  const parentOf = (address: string) => /^(\w+:\/\/.+)\/[^/]+$/.exec(address)?.[1];
  const pattern = expandPath(source);
  const folder = pattern?.folder ?? (options.isFile || fileNames.test(source) ? parentOf(source) : undefined);
  const own = open(folder ?? source);
  if (folder === undefined) {
    await own.listAll();
    return own;
  }
  const named = (pattern?.files ?? [path.basename(source)]).map((file) => `${own.location}/${file}`);
  const list = async (bucket: BucketFolder): Promise<BucketFolder> => {
    await bucket.listAll(objectsNearFileMax);
    await bucket.include(() => named);
    return bucket;
  };
  const { files } = await (await list(own)).walk(own.location);
  const parent = pattern ? undefined : parentOf(folder);
  return parent !== undefined && isApartFromMedia(folder, files) ? list(open(parent)) : own;
}

/** The sizes and stamps of the samples' objects. `lengths` are those of samples that are byte ranges. */
export function stampedObjects(bucket: BucketFolder, files: Column<string>, lengths: readonly number[]): StampedFiles {
  const [bytes, stamps] = [new Float64Array(files.length), Buffer.alloc((files.length * contentDigits) / 2)];
  let index = 0;
  for (const file of files) {
    const object = file.startsWith(`${bucket.location}/`) ? bucket.sampleAt(file) : undefined;
    if (!object) throw new ThawError('SourceNotFound', `${file} is not an object below ${bucket.root.shown}`);
    bytes[index] = lengths[index] ?? object.bytes;
    stamps.write(object.stamp, (index++ * contentDigits) / 2, 'hex');
  }
  const column = new DigestColumn(stamps, contentDigits);
  const copies = new Map<number, string>();
  // The members of a tar share its ETag. Empty objects are failed uploads rather than copies.
  for (const one of lengths.length > 0 ? [] : duplicateIndices(column)) {
    if (bytes[one] && bucket.hasDigestStamp(files.at(one) as string))
      copies.set(one, `${column.at(one)} ${bytes[one]}`);
  }
  return { bytes, stamps: column, isFromServer: true, copies };
}
