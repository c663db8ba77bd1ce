// Resolves sources to paths. A source in a bucket has one while its dataset is mounted.

import path from 'node:path';
import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import { exampleData } from './examples/example-data.ts';
import { expandPath } from './formats/brace-expansion.ts';
import { kindOf, mountedPath } from './storage/mounts.ts';

export interface IndexOptions extends WithDownloadListener {
  /** Folder where relative `file:` paths start. */
  readonly baseDirectory: string;
  /** The cache folder, for example datasets and file digests. */
  readonly cacheDirectory: string;
  /** False for read-only commands, which still use cached digests. */
  readonly keepsDigests?: boolean | undefined;
  /** Credentials and endpoint for buckets. */
  readonly s3?: S3Environment | undefined;
  /** Maximum size of a dataset that is hashed before training. Default: 20 GB. */
  readonly readBytesMax?: number | undefined;
  /** Called with the number of newly found files while the dataset is listed. */
  readonly onListed?: ((files: number) => void) | undefined;
}

/** Returns the absolute path of a source, which may be a brace pattern. Generates an example dataset if needed. */
export async function locate(source: string, field: string, options: IndexOptions): Promise<string> {
  const [, scheme, rest = ''] = /^([a-z0-9]+):(.*)$/.exec(source) ?? [];
  if (scheme === 'example') return exampleData(rest, field, options);
  if (isBucketSource(source)) {
    const location = mountedPath(source);
    if (kindOf(expandPath(location)?.folder ?? location)) return location;
    if (field.startsWith('spec.data.'))
      throw new ThawError('SourceNotFound', `${field}: ${source} does not exist inside spec.data.source`);
    throw new ThawError(
      'NotSupported',
      `${field}: found "${source}", but only local data is supported here; download it first`,
    );
  }
  if (scheme !== 'file') {
    throw new ThawError(
      'NotSupported',
      `${field}: found "${source}"; only file:PATH and example:NAME are supported here`,
    );
  }
  const location = path.resolve(options.baseDirectory, rest);
  if (kindOf(location) || expandPath(location)) return location;
  throw new ThawError('SourceNotFound', `${field}: ${source} does not exist (resolved to ${location})`);
}

/** The folder that a located source's paths start from. */
export async function folderOf(location: string): Promise<string> {
  const kind = kindOf(location);
  if (kind) return kind === 'file' ? path.dirname(location) : location;
  return expandPath(location)?.folder ?? location;
}
