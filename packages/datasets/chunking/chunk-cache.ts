// Caches tokenized datasets: the manifest and warnings are stored next to the file of sequences.

import { readFile, stat, utimes } from 'node:fs/promises';
import path from 'node:path';
import { type DataManifest, type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { readManifest, writeManifest } from '@thaw/common/data/manifest-file.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';

export interface CachedChunks {
  readonly manifest: DataManifest;
  readonly warnings: readonly string[];
  /** Number of skipped samples per split; an entry without it counts as having none. */
  readonly badCounts?: Partial<Record<SplitName, number>>;
}

/** Cache subfolder for token sequences and their manifests. */
export const cutFolder = 'cut';

const newline = 10;

/** Returns the name of the file of token sequences for a cache key. */
export function rowsFile(digest: string): string {
  return `${nameOf(digest)}.rows`;
}

function nameOf(digest: string): string {
  return digest.replace(/^sha256:/, '').slice(0, 32);
}

/** Returns the cache entry; null if it is missing or incomplete. */
export async function findCachedChunks(folder: string, digest: string): Promise<CachedChunks | null> {
  const file = path.join(folder, `${nameOf(digest)}.manifest`);
  try {
    const bytes = await readFile(file);
    const end = bytes.indexOf(newline);
    const header = JSON.parse(bytes.subarray(0, end).toString()) as Omit<CachedChunks, 'manifest'>;
    const manifest = readManifest(bytes.subarray(end + 1));
    const rows = path.join(folder, rowsFile(digest));
    const expectedBytes = splitNames.reduce((sum, set) => sum + sumOf([...manifest.sets[set].byteLengths]), 0);
    if (manifest.digest !== digest || (await stat(rows)).size !== expectedBytes) return null;
    const now = new Date();
    await Promise.all([file, rows].map((one) => utimes(one, now, now))).catch(() => undefined);
    return { ...header, manifest };
  } catch {
    return null;
  }
}

export async function cacheChunks(folder: string, { manifest, ...header }: CachedChunks): Promise<void> {
  const bytes = Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), writeManifest(manifest)]);
  await writeFileAtomic(
    path.join(folder, `${nameOf(manifest.digest)}.manifest`),
    bytes,
    'caching the tokenized dataset',
  );
}
