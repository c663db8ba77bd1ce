// Finds a run's blobs of one kind by their content, for when nothing has recorded their digests.

import { open, readdir } from 'node:fs/promises';
import path from 'node:path';
import { type Digest, digestOfFileName } from '@thaw/common/data/digest.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { diskBlobStore } from './blob-store.ts';

/** Skips corrupt blobs. Throws StorageFailed, because a blob that is overlooked is deleted as a leftover. */
export async function* blobsStartingWith(folder: string, prefix: string) {
  const ifMissing =
    <T>(value: T) =>
    (thrown: { readonly code?: string }): T => {
      if (['ENOENT', 'BlobNotFound', 'BlobCorrupt'].includes(thrown.code ?? '')) return value;
      throw storageFailed(thrown, folder, "reading the run's blobs");
    };
  for (const name of await readdir(folder).catch(ifMissing([]))) {
    if (!(await startsWith(path.join(folder, name), prefix).catch(ifMissing(false)))) continue;
    const digest = digestOfFileName(name) as Digest;
    const bytes = await diskBlobStore(folder).read(digest).catch(ifMissing(null));
    if (bytes) yield { digest, bytes };
  }
}

async function startsWith(file: string, prefix: string): Promise<boolean> {
  const handle = await open(file);
  try {
    return String((await handle.read(Buffer.alloc(prefix.length), 0, prefix.length, 0)).buffer) === prefix;
  } finally {
    await handle.close();
  }
}
