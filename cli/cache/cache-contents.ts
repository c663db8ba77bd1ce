// Lists the entries of the cache folder: stages, frozen-layer features, blobs and samples that trainers downloaded,
// sample digests and lengths, near-duplicate findings, determinism check results, and files installed by setup and
// examples. Only entries that a job can recreate are removable; a command that is using one has a copy or recreates it.

import { readdir, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { digestCacheFolder } from '@thaw/common/data/digest-cache.ts';
import { durationFolder } from '@thaw/common/data/duration-cache.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { removeLevel, type StoredLevel, storedLevels } from '@thaw/common/features/stored-levels.ts';
import { type EvictableEntry, entriesToEvict, type Limits } from '@thaw/coordinator/adapters/stage-cache/limits.ts';
import {
  type CachedStage,
  filesToRemove,
  listStages,
  removeFiles,
  stageFolder,
} from '@thaw/coordinator/adapters/stage-cache/stage-folder.ts';
import { cutFolder } from '@thaw/datasets/chunking/chunk-cache.ts';
import { digestFolder } from '@thaw/datasets/digests/digest-files.ts';
import { writtenFolder } from '@thaw/datasets/extracted-samples.ts';
import { maskSummaryFolder } from '@thaw/datasets/formats/annotations/masks/legend/mask-summary.ts';
import { tarFolder } from '@thaw/datasets/formats/tars/tar-index-cache.ts';
import { textPrintFolder } from '@thaw/datasets/near-duplicates/read-text-prints.ts';
import { sampleCacheFolder } from '@thaw/training/data/sample-cache.ts';

export interface CacheEntry extends EvictableEntry {
  /**
   * Kind of the entry: `stage`, `features`, `blob`, `samples`, `digests`, `lengths`, `proofs`, `lookalikes`,
   * `compiled`, or the name of the folder that holds it.
   */
  readonly kind: string;
  readonly name: string;
  /** False for files installed by setup or an example, and for a blob that is being downloaded. */
  readonly isRemovable: boolean;
}

export interface CacheContents {
  readonly entries: readonly CacheEntry[];
  /** Removes these entries. Missing entries count as removed. */
  remove(evicted: readonly CacheEntry[]): Promise<void>;
}

/** Folder of the V8 code cache of an installed package (start-program.cjs). */
const compiledFolder = 'compiled';
const blobFolder = 'blobs';
/** Folders with one file per entry. The folder name is the entry's kind. */
const fileFolders = [
  digestFolder,
  tarFolder,
  durationFolder,
  maskSummaryFolder,
  textPrintFolder,
  digestCacheFolder,
  compiledFolder,
];
/**
 * Suffix of a partially written file. If the file is unchanged for `writtenMillisecondsMax`, its writer is presumed
 * dead.
 */
const partSuffix = '.part';
const writtenMillisecondsMax = 3_600_000;
/** How long a text file is protected after its last use, because a running job may still be reading it. */
const readMillisecondsMax = 24 * 3_600_000;
/** Suffix of the empty lock files that decide which trainer on a host downloads a blob. */
const lockSuffix = '.lock';

/**
 * The names of Thaw's entries in folders that a dataset or a project may have too. THAW_CACHE can be any folder, so
 * other files there are neither listed nor removed.
 */
const ownNames: ReadonlyMap<string, RegExp> = new Map([
  [maskSummaryFolder, /^[0-9a-f]{32}$/],
  [tarFolder, /-[0-9a-f]{12}$/],
  [cutFolder, /\.(rows|manifest)$/],
  [writtenFolder, /\.texts$/],
  ['images', /^thaw(-trainer)?(\.\d+)?$/],
  ['examples', /-v\d+$/],
  ['sources', /^([0-9a-f]{40}|[0-9a-f]{64}|addresses|hub)$/],
]);

function isOwnEntry({ kind, name }: Pick<CacheEntry, 'kind' | 'name'>): boolean {
  return name.endsWith(partSuffix) || (ownNames.get(kind)?.test(name) ?? true);
}

/** Lists the entries by kind, most recently used first. `now` is a Date.now() timestamp. */
export async function readCache(cacheDirectory: string, now: number): Promise<CacheContents> {
  const folder = stageFolder(cacheDirectory);
  const cached = await listStages(folder);
  const stages = new Map(cached.map((stage) => [stageEntry(stage), stage]));
  const filesIn = async (name: string, kind = name) =>
    new Map(await fileEntries({ kind, folder: path.join(cacheDirectory, name) }, now));
  const blobs = await filesIn(blobFolder, 'blob');
  const files = await Promise.all(fileFolders.map((name) => filesIn(name)));
  const texts = new Map(
    (await Promise.all([cutFolder, writtenFolder].map((kind) => textEntries(kind, cacheDirectory, now)))).flat(),
  );
  const levels = new Map(
    storedLevels(path.join(cacheDirectory, featureFolder)).map((level) => [levelEntry(level), level]),
  );
  const samples = new Map(await sampleEntries(path.join(cacheDirectory, sampleCacheFolder)));
  const known = [stages, levels, blobs, samples, ...files, texts].flatMap((entries) =>
    lastUsedFirst([...entries.keys()]),
  );
  const entries = [...known, ...(await otherEntries(cacheDirectory))];
  return {
    entries,
    async remove(evicted) {
      const evictedStages = evicted.flatMap((entry) => stages.get(entry) ?? []);
      await removeFiles(await filesToRemove(folder, { all: cached, going: evictedStages, now }));
      for (const level of evicted.flatMap((entry) => levels.get(entry) ?? [])) removeLevel(level);
      await removeFiles(evicted.flatMap((entry) => samples.get(entry) ?? []));
      await removeFiles(evicted.flatMap((entry) => [blobs, ...files, texts].flatMap((some) => some.get(entry) ?? [])));
      for (const { kind, name } of evicted.filter(({ kind }) => installedFolders.has(kind))) {
        await rm(path.join(cacheDirectory, kind, name), { recursive: true, force: true });
      }
    },
  };
}

/** Selects the entries to evict under these limits. Installed components and examples are never evicted. */
export function toRemove({ entries }: CacheContents, limits: Limits): CacheEntry[] {
  return entriesToEvict(
    entries.filter(({ isRemovable }) => isRemovable),
    limits,
  );
}

/** Folders of installed components, examples and downloaded sources. */
export const installedFolders: ReadonlySet<string> = new Set([
  ...['engine', 'nats-server', 'ffmpeg', 'examples', 'sources', 'uploads', 'images', 'test-python'],
]);

/** Returns all entries that Thaw created, leaving out unrelated folders. */
export function ownedEntries({ entries }: CacheContents): CacheEntry[] {
  // Keep the marker of an interrupted upload: without it, a partial dataset would look complete.
  const isUploadMarker = ({ kind, name }: CacheEntry): boolean => kind === 'uploads' && name.endsWith('.begun');
  return entries.filter(
    (entry) => !isUploadMarker(entry) && (kindsOfRuns.has(entry.kind) || installedFolders.has(entry.kind)),
  );
}

function stageEntry({ read, key, bytes, usedAt }: CachedStage): CacheEntry {
  if (read.kind !== 'read') return { kind: 'stage', name: `${key} (${read.reason})`, bytes, usedAt, isRemovable: true };
  const { job, stageName, record } = read.file.result;
  const part = key === record.epochsKey ? ', for a longer stage' : '';
  return { kind: 'stage', name: `${job.name}, stage ${stageName}${part}`, bytes, usedAt, isRemovable: true };
}

function levelEntry({ key, name, bytes, usedAt }: StoredLevel): CacheEntry {
  return { kind: 'features', name: `${name || 'unreadable'} (${key.slice(0, 12)})`, bytes, usedAt, isRemovable: true };
}

async function fileEntries(
  { kind, folder }: { readonly kind: string; readonly folder: string },
  now: number,
): Promise<(readonly [CacheEntry, string])[]> {
  const names = await readdir(folder).catch(() => []);
  const entries: (readonly [CacheEntry, string])[] = [];
  for (const name of names.sort()) {
    const file = path.join(folder, name);
    const found = await stat(file).catch(() => null);
    if (!found || name.endsWith(lockSuffix) || !isOwnEntry({ kind, name })) continue;
    const isPart = name.endsWith(partSuffix);
    const title = isPart ? `${name} (unfinished)` : name.replace(/^sha256-/, 'sha256:');
    const isRemovable = !isPart || now - found.mtimeMs > writtenMillisecondsMax;
    entries.push([{ kind, name: title, bytes: found.size, usedAt: found.mtimeMs, isRemovable }, file]);
  }
  return entries;
}

/**
 * Lists tokenized sequences or texts extracted from tables. Trainers read these files throughout a job, and every start
 * marks them as used.
 */
async function textEntries(kind: string, cacheDirectory: string, now: number): ReturnType<typeof fileEntries> {
  const entries = await fileEntries({ kind, folder: path.join(cacheDirectory, kind) }, now);
  return entries.map(([entry, file]) => {
    const isRemovable = entry.isRemovable && now - entry.usedAt > readMillisecondsMax;
    return [{ ...entry, isRemovable }, file] as const;
  });
}

/** Returns a single entry for all downloaded samples: there are thousands, and a job downloads missing ones again. */
async function sampleEntries(folder: string): Promise<(readonly [CacheEntry, string[]])[]> {
  const files = (await readdir(folder).catch(() => [])).map((name) => path.join(folder, name));
  const found = await Promise.all(files.map((file) => stat(file).catch(() => null)));
  const sizes = found.map((one) => one?.size ?? 0);
  const usedAt = found.reduce((newest, one) => Math.max(newest, one?.mtimeMs ?? 0), 0);
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  if (files.length === 0) return [];
  return [[{ kind: 'samples', name: 'sent by coordinators', bytes, usedAt, isRemovable: true }, files]];
}

/** Kinds of entries that runs create. */
const kindsOfRuns: ReadonlySet<string> = new Set([
  ...['stage', 'features', 'blob', 'samples', cutFolder, writtenFolder],
  ...fileFolders,
]);

const separatelyListedFolders: ReadonlySet<string> = new Set([
  ...['stages', 'features', blobFolder, path.dirname(sampleCacheFolder), cutFolder, writtenFolder],
  ...fileFolders,
]);

/** Lists the contents of all remaining cache folders, such as installed components, as non-removable entries. */
async function otherEntries(cacheDirectory: string): Promise<CacheEntry[]> {
  const entries: CacheEntry[] = [];
  const counted = new Set<string>();
  const folders = await readdir(cacheDirectory, { withFileTypes: true }).catch(() => []);
  for (const { name: kind } of folders.filter((one) => !one.isFile() && !separatelyListedFolders.has(one.name))) {
    const own: CacheEntry[] = [];
    for (const name of (await readdir(path.join(cacheDirectory, kind)).catch(() => [])).sort()) {
      if (!isOwnEntry({ kind, name })) continue;
      const { bytes, changedAt } = await sizeOf(path.join(cacheDirectory, kind, name), counted);
      own.push({ kind, name, bytes, usedAt: changedAt, isRemovable: false });
    }
    entries.push(...lastUsedFirst(own));
  }
  return entries;
}

function lastUsedFirst(entries: CacheEntry[]): CacheEntry[] {
  return entries.sort((one, other) => other.usedAt - one.usedAt);
}

/**
 * Returns the recursive size of a file or folder without following symlinks. Hard-linked files, such as downloaded
 * model weights, count once: `counted` contains the inodes already seen.
 */
async function sizeOf(location: string, counted: Set<string>): Promise<{ bytes: number; changedAt: number }> {
  const own = await stat(location).catch(() => null);
  if (!own) return { bytes: 0, changedAt: 0 };
  if (!own.isDirectory()) return { bytes: own.size, changedAt: own.mtimeMs };
  const inside = await readdir(location, { recursive: true, withFileTypes: true });
  let bytes = 0;
  for (const one of inside.filter((entry) => entry.isFile())) {
    const found = await stat(path.join(one.parentPath, one.name)).catch(() => null);
    if (!found || counted.has(`${found.dev}:${found.ino}`)) continue;
    if (found.nlink > 1) counted.add(`${found.dev}:${found.ino}`);
    bytes += found.size;
  }
  return { bytes, changedAt: own.mtimeMs };
}
