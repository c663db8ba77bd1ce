// Downloads a source from the web or S3: a single file, or a tfjs layers-model with its weight files.

import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { type FetchedFile, type FetchOptions, fetchFile } from '@thaw/fetching/fetch-file.ts';
import { parseSourceUrl } from '@thaw/fetching/source-url.ts';
import { fetchModel } from './fetch-model.ts';

export interface SourceOptions extends FetchOptions {
  readonly s3?: S3Environment | undefined;
}

/**
 * Downloads the source into the cache. Throws JobInvalid, SourceNotFound, ModelInvalid, StorageFailed, or
 * SettingInvalid for bad S3 environment variables.
 */
export async function fetchSource(source: string, { s3, ...options }: SourceOptions): Promise<FetchedFile> {
  const address = parseSourceUrl(source, s3);
  return /\.json$/i.test(address.name) ? fetchModel(address, options) : fetchFile(address, options);
}
