// Caches the result of a near-duplicate search, for the next run on the same data or for a coordinator that restarts
// while the trainers need all CPUs.

import { readFile, utimes } from 'node:fs/promises';
import path from 'node:path';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import type { SplitCheck } from '@thaw/results/report.ts';

/** Cache subfolder with one file per manifest digest. */
export const splitCheckFolder = 'lookalikes';

/** Version of the cache entries. Increment it when the sample selection, the fingerprint or the threshold changes. */
const version = 2;

/** Returns the cached result for this manifest; null if there is none of this version. */
export async function readSplitCheck(cacheDirectory: string, manifest: DataManifest): Promise<SplitCheck | null> {
  const file = fileOf(cacheDirectory, manifest);
  try {
    const cached = JSON.parse(await readFile(file, 'utf8')) as CachedCheck;
    if (cached.version !== version) return null;
    await utimes(file, new Date(), new Date()).catch(() => undefined);
    return cached.check;
  } catch {
    return null;
  }
}

/** Caches a result. Write errors are ignored: they only cause the search to be repeated. */
export async function cacheSplitCheck(
  cacheDirectory: string,
  manifest: DataManifest,
  check: SplitCheck,
): Promise<void> {
  const cached: CachedCheck = { version, check };
  await writeJsonAtomic(fileOf(cacheDirectory, manifest), cached, 'caching near-duplicates').catch(() => undefined);
}

interface CachedCheck {
  readonly version: number;
  readonly check: SplitCheck;
}

function fileOf(cacheDirectory: string, { digest }: DataManifest): string {
  return path.join(cacheDirectory, splitCheckFolder, `${digest.replace(':', '-')}.json`);
}
