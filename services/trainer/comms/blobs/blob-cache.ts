// The blobs that this host holds, by digest, under one folder. A blob is verified before it is used; a torn or changed file is
// removed and counts as missing. A blob comes in under a name of its own and is renamed, so that two trainers may fill
// the folder at once. A large one is read again only if its file looks otherwise than when it was verified.

import { randomBytes } from 'node:crypto';
import { access, rm } from 'node:fs/promises';
import path from 'node:path';
import { fileNameOf } from '@thaw/common/data/digest.ts';
import { knownDigestOf } from '@thaw/common/data/digest-of-file.ts';
import type { KeptFindings } from '@thaw/common/data/kept-findings.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';

export interface BlobCache {
  /** Whether the blob's file is there and has its digest. */
  verify(digest: string): Promise<boolean>;
  /** Whether there is a file for the blob; its contents are not verified. */
  has(digest: string): Promise<boolean>;
  fileOf(digest: string): string;
  /** A fresh name for the file of a blob that is on its way to `fileOf`. */
  partOf(digest: string): string;
}

export function blobCache(directory: string, findings: KeptFindings | null = null): BlobCache {
  const fileOf = (digest: string) => path.join(directory, fileNameOf(digest));
  return {
    fileOf,
    partOf: (digest) => `${fileOf(digest)}.${randomBytes(6).toString('hex')}.part`,
    has: (digest) =>
      access(fileOf(digest)).then(
        () => true,
        () => false,
      ),
    async verify(digest) {
      const file = fileOf(digest);
      const found = await knownDigestOf(file, findings).catch(missing);
      if (found !== null && found !== digest) await rm(file, { force: true });
      return found === digest;
    },
  };
}

function missing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw toThawError(error, 'StorageFailed');
}
