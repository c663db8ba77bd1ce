// Keeps downloaded samples for later epochs, for the host's other trainers and for later jobs. An entry is a hard link
// to a downloaded file, so it costs no copy, and deleting it never disturbs a reader. Entries are verified when they are
// used, so failures here only cost time.

import { link, mkdir, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { bytesOnDisk } from '@thaw/common/data/download-budget.ts';
import { requireFileContent } from '@thaw/common/data/sample-file.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { DownloadedFile } from './download-scheduler.ts';
import { semaphore } from './semaphore.ts';

/** The folder under the cache directory. Its files are named BYTES-IDENTITY-CONTENT, so a listing is its index. */
export const sampleCacheFolder = path.join('samples', 'v1');

export interface SampleCacheOptions {
  readonly cacheDirectory: string;
  /** Maximum size of the folder, over all jobs. */
  readonly budgetBytes: number;
  /** The identities of the job's files. */
  readonly wanted: Iterable<string>;
  readonly log: Pick<Logger, 'warn'>;
}

export interface HashedFile extends DownloadedFile {
  /** The digest of its bytes. */
  readonly content: string;
}

export interface SampleCache {
  /** Links a cached file to `target`. Returns null if it is absent or corrupt. */
  restore(identity: string, target: string): Promise<HashedFile | null>;
  /** Caches a file if there is room. A full cache evicts nothing, because every epoch reads all samples. */
  keep(identity: string, file: HashedFile): Promise<void>;
}

/** A trainer lists the folder again after it has filled this share of the budget, to count the files of the others. */
const unlistedShareMax = 1 / 32;

export async function sampleCache({
  cacheDirectory,
  budgetBytes,
  wanted,
  log,
}: SampleCacheOptions): Promise<SampleCache> {
  const folder = path.join(cacheDirectory, sampleCacheFolder);
  const names = await evictOthers(folder, wanted);
  let [listedBytes, unlistedBytes] = [0, Number.POSITIVE_INFINITY];
  let hasWarned = false;
  const oneAtATime = semaphore(1);

  const add = async (identity: string, { path: file, bytes, content }: HashedFile): Promise<void> => {
    if (unlistedBytes > budgetBytes * unlistedShareMax) {
      await mkdir(folder, { recursive: true });
      listedBytes = (await readdir(folder)).reduce((sum, name) => sum + bytesOnDisk(entryOf(name).bytes), 0);
      unlistedBytes = 0;
    }
    if (listedBytes + unlistedBytes + bytesOnDisk(bytes) > budgetBytes) return;
    const name = `${bytes}-${identity}-${content}`;
    await link(file, path.join(folder, name)).catch((thrown: NodeJS.ErrnoException) => {
      // Another trainer may have just cached the same file.
      if (thrown.code !== 'EEXIST') throw thrown;
    });
    names.set(identity, name);
    unlistedBytes += bytesOnDisk(bytes);
  };

  return {
    async restore(identity, target) {
      const name = names.get(identity);
      if (name === undefined) return null;
      const [file, { bytes, content }] = [path.join(folder, name), entryOf(name)];
      try {
        await link(file, target);
        await requireFileContent({ file: target, bytes, content });
        return { path: target, bytes, content };
      } catch {
        names.delete(identity);
        await Promise.allSettled([rm(file), rm(target)]);
        return null;
      }
    },
    keep: (identity, file) =>
      oneAtATime(1, () => add(identity, file)).catch(({ message }: Error) => {
        if (hasWarned) return;
        hasWarned = true;
        log.warn({ folder }, `cannot cache downloaded samples on disk: ${message}; the job continues`);
      }),
  };
}

/** Computing an identity takes microseconds, and heartbeats must not wait for millions of them. */
const identitiesPerTurn = 10_000;

/** Deletes the files of other datasets, and returns the names of the remaining ones by identity. */
async function evictOthers(folder: string, wanted: Iterable<string>): Promise<Map<string, string>> {
  const others = new Map((await readdir(folder).catch(() => [])).map((name) => [entryOf(name).identity, name]));
  const names = new Map<string, string>();
  let count = 0;
  for (const identity of wanted) {
    if (others.size === 0) break;
    const name = others.get(identity);
    if (name !== undefined) names.set(identity, name);
    others.delete(identity);
    if (++count % identitiesPerTurn === 0) await turn();
  }
  for (const name of others.values()) await rm(path.join(folder, name)).catch(() => undefined);
  return names;
}

function entryOf(name: string): { readonly bytes: number; readonly identity: string; readonly content: string } {
  const [bytes, identity = name, content = ''] = name.split('-');
  return { bytes: Number(bytes) || 0, identity, content };
}
