// The digest of a file of any size, which is read piece by piece.

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { settledLook } from '../system/file-look.ts';
import type { Digest } from './digest.ts';
import type { KeptFindings } from './kept-findings.ts';

const pieceBytes = 512 * 1024;

/** Gives the digest and the length of a file. Throws what reading throws. */
export async function digestOfFile(file: string): Promise<{ readonly found: Digest; readonly bytes: number }> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of createReadStream(file, { highWaterMark: pieceBytes })) {
    hash.update(chunk);
    bytes += chunk.length;
  }
  return { found: `sha256:${hash.digest('hex')}`, bytes };
}

/** Bytes up to which reading a file again takes no longer than keeping its digest. */
const smallBytesMax = 2 ** 22;

/** The digest of a file. A large one is read only if it looks otherwise than when it was read last. Throws what reading throws. */
export function knownDigestOf(file: string, findings: KeptFindings | null): Promise<Digest> {
  return foundByLook(file, findings, async () => (await digestOfFile(file)).found);
}

/** Keeps the digest of a file that has just been read under another name, so that knownDigestOf() need not read it. */
export async function keepDigestOf(file: string, digest: Digest, findings: KeptFindings | null): Promise<void> {
  await foundByLook(file, findings, async () => digest);
}

async function foundByLook(file: string, findings: KeptFindings | null, find: () => Promise<Digest>): Promise<Digest> {
  const handle = await open(file);
  try {
    const look = findings && (await handle.stat()).size > smallBytesMax ? settledLook(handle.fd) : null;
    if (!findings || look === null) return await find();
    const key = findings.keyOf({ file, look });
    const known = findings.find(key);
    if (known !== undefined) return known as Digest;
    // What has not reached the disk may be lost with the power, while the look stays. Some file systems cannot say.
    const isSynced = handle.sync().then(() => true, () => false); // biome-ignore format: one question
    const found = await find();
    if (await isSynced) findings.keep(key, found);
    return found;
  } finally {
    await handle.close();
  }
}
