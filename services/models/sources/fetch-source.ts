// Fetches what a source names from the web or from S3: one file, or a tfjs layers-model with its weight files.

import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { type FetchedFile, type FetchOptions, fetchFile } from '@thaw/fetching/fetch-file.ts';
import { parseAddress } from '@thaw/fetching/remote-address.ts';
import { fetchModel } from './fetch-model.ts';

export interface SourceOptions extends FetchOptions {
  readonly s3?: S3Environment | undefined;
}

/**
 * Fetches the source into the cache. Throws JobInvalid, SourceNotFound, ModelInvalid, StorageFailed, and SetupMissing
 * for settings of S3 in the environment.
 */
export async function fetchSource(source: string, { s3, ...options }: SourceOptions): Promise<FetchedFile> {
  const address = parseAddress(source, s3);
  return /\.json$/i.test(address.name) ? fetchModel(address, options) : fetchFile(address, options);
}
