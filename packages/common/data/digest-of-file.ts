// Computes the digest of a file of any size by streaming it.

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { settledStamp } from '../system/file-stamp.ts';
import type { Digest } from './digest.ts';
import type { DigestCache } from './digest-cache.ts';

const pieceBytes = 512 * 1024;

/** Returns a file's digest and size. Read errors propagate. */
export async function digestOfFile(file: string): Promise<{ readonly found: Digest; readonly bytes: number }> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of createReadStream(file, { highWaterMark: pieceBytes })) {
    hash.update(chunk);
    bytes += chunk.length;
  }
  return { found: `sha256:${hash.digest('hex')}`, bytes };
}

/** Up to this size, rereading a file is as fast as caching its digest. */
const smallBytesMax = 2 ** 22;

/** A file's digest. A large file is reread only if its file stamp has changed. Read errors propagate. */
export function cachedDigestOf(file: string, cache: DigestCache | null): Promise<Digest> {
  return digestByStamp(file, cache, async () => (await digestOfFile(file)).found);
}

/** Caches the digest of a file that was just read under another name, so that cachedDigestOf() need not read it. */
export async function rememberDigestOf(file: string, digest: Digest, cache: DigestCache | null): Promise<void> {
  await digestByStamp(file, cache, async () => digest);
}

async function digestByStamp(
  file: string,
  cache: DigestCache | null,
  computeDigest: () => Promise<Digest>,
): Promise<Digest> {
  const handle = await open(file);
  try {
    const stamp = cache && (await handle.stat()).size > smallBytesMax ? settledStamp(handle.fd) : null;
    if (!cache || stamp === null) return await computeDigest();
    const key = cache.keyOf({ file, stamp });
    const known = cache.find(key);
    if (known !== undefined) return known as Digest;
    // A power failure can lose unsynced data but keep the file stamp. Some file systems do not support fsync.
    const isSynced = handle.sync().then(() => true, () => false); // biome-ignore format: one question
    const found = await computeDigest();
    if (await isSynced) cache.keep(key, found);
    return found;
  } finally {
    await handle.close();
  }
}
