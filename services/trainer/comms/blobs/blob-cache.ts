// This host's content-addressed blob cache. A blob is verified before use; a torn or modified file is deleted and
// counts as missing. Downloads go to a unique temporary name and are then renamed, so trainers can fill the folder
// concurrently. A large blob is rehashed only if its file stamp has changed since it was verified.

import { rm } from 'node:fs/promises';
import path from 'node:path';
import { fileNameOf } from '@thaw/common/data/digest.ts';
import type { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { cachedDigestOf } from '@thaw/common/data/digest-of-file.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { temporaryName } from '@thaw/common/system/write-file.ts';

export interface BlobCache {
  /** Whether the blob's file exists and matches the digest. */
  verify(digest: string): Promise<boolean>;
  /** Whether there is a file for the blob; its contents are not verified. */
  has(digest: string): Promise<boolean>;
  fileOf(digest: string): string;
  /** Returns a unique temporary path for a download that will be renamed to `fileOf`. */
  partOf(digest: string): string;
}

export function blobCache(directory: string, digestCache: DigestCache | null = null): BlobCache {
  const fileOf = (digest: string) => path.join(directory, fileNameOf(digest));
  return {
    fileOf,
    partOf: (digest) => temporaryName(fileOf(digest)),
    has: (digest) => pathExists(fileOf(digest)),
    async verify(digest) {
      const file = fileOf(digest);
      const found = await cachedDigestOf(file, digestCache).catch(nullIfMissing);
      if (found !== null && found !== digest) await rm(file, { force: true });
      return found === digest;
    },
  };
}

function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw toThawError(error, 'StorageFailed');
}
