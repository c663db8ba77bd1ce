// Finds a run's blobs of one kind by their content, for when nothing has recorded their digests.

import { open, readdir } from 'node:fs/promises';
import path from 'node:path';
import { type Digest, digestOfFileName } from '@thaw/common/data/digest.ts';
import { diskBlobStore } from '../adapters/blob-store.ts';

/** Skips corrupt blobs. */
export async function* blobsStartingWith(folder: string, prefix: string) {
  for (const name of await readdir(folder).catch(() => [])) {
    if (!(await startsWith(path.join(folder, name), prefix).catch(() => false))) continue;
    const digest = digestOfFileName(name) as Digest;
    const bytes = await diskBlobStore(folder)
      .read(digest)
      .catch(() => null);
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
