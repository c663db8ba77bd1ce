// Downloads a trainer's samples in the comms thread. Each file is streamed into this process's scratch folder, hashed on
// the way, and verified before a loader sees it.

import { createHash } from 'node:crypto';
import { appendFile, mkdir, readdir, rm, unlink } from 'node:fs/promises';
import { hostname } from 'node:os';
import path from 'node:path';
import {
  columnsOf,
  contentDigits,
  type DataManifest,
  fileIdentityOf,
  fileNameOf,
  type SetName,
} from '@thaw/common/data/manifest.ts';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { requireDigest, type SamplePosition, sampleFile } from '@thaw/common/data/sample-file.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { isRunning } from '@thaw/common/system/running-process.ts';
import type { FetchSample } from '../comms/sample-fetcher.ts';
import { firstReads } from './detect-changes.ts';
import {
  type DownloadedFile,
  DownloadScheduler,
  type DownloadStore,
  type FileLease,
  type WantedFile,
} from './download-scheduler.ts';
import { type DownloadRequest, lend, type SampleLease } from './lease-channel.ts';
import { type HashedFile, type SampleCache, sampleCache } from './sample-cache.ts';

/** The folder under the cache directory that has a scratch folder for each trainer process. */
export const scratchFolder = 'downloading';

export interface DownloadSettings {
  /** The serialized manifest. */
  readonly manifest: Uint8Array;
  /** The splits that are not on this machine. */
  readonly sets: readonly SetName[];
  /** The data's folder on the coordinator's machine, for messages about its files. */
  readonly servedRoot: string;
  /** Larger files are not downloaded, because they cannot be decoded. */
  readonly fileBytesMax: number;
  readonly cacheDirectory: string;
  /** Budgets of the scratch folder and of the host's sample cache. */
  readonly scratchBytes: number;
  readonly cacheBytes: number;
}

export interface SampleDownloads {
  request(request: DownloadRequest): void;
  /** Deletes the scratch folder. */
  close(): Promise<void>;
}

type SampleDownload = WantedFile & SamplePosition;

const notDownloaded: SampleLease = { path: Promise.resolve(null), release: () => undefined };

interface OpenRequest {
  /** Leases that are not released, and those of them whose files have not arrived. */
  readonly unreleased: Set<FileLease>;
  readonly missing: Set<FileLease>;
}

/** `onDownloading` learns whether the oldest open request lacks a file. Throws StorageFailed. */
export async function sampleDownloads(
  settings: DownloadSettings,
  fetch: FetchSample,
  log: Pick<Logger, 'warn'>,
  onDownloading: (isDownloading: boolean) => void = () => undefined,
): Promise<SampleDownloads> {
  const { sets, servedRoot, fileBytesMax, cacheDirectory, scratchBytes, cacheBytes } = settings;
  const manifest = readManifest(settings.manifest);
  const folder = await claimScratchFolder(path.join(cacheDirectory, scratchFolder));
  const cache = await sampleCache({
    cacheDirectory,
    budgetBytes: cacheBytes,
    wanted: identitiesIn(manifest, sets),
    log,
  });
  const scheduler = new DownloadScheduler(scratchStore({ manifest, servedRoot, folder, cache, fetch }), scratchBytes);
  const isDownloaded = ({ set, index }: SamplePosition): boolean =>
    sets.includes(set) && (columnsOf(manifest, set).byteLengths[index] ?? 0) <= fileBytesMax;
  const filesOf = (positions: readonly SamplePosition[]): SampleDownload[] =>
    positions.filter(isDownloaded).map(({ set, index }) => {
      const columns = columnsOf(manifest, set);
      return { set, index, key: fileNameOf(columns, index), bytes: columns.byteLengths[index] };
    });
  const watch = requestWatch(onDownloading);
  return {
    request({ groups, following }) {
      const files = filesOf(groups.flatMap(({ positions }) => positions));
      const leases = watch(scheduler.request(files, filesOf(following)));
      const nextLease = (position: SamplePosition) => (isDownloaded(position) && leases.shift()) || notDownloaded;
      for (const { port, positions } of groups) lend(port, positions.map(nextLease));
    },
    close: () => removeFolder(folder),
  };
}

interface StoreOptions extends Pick<DownloadSettings, 'servedRoot'> {
  readonly manifest: DataManifest;
  readonly folder: string;
  readonly cache: SampleCache;
  readonly fetch: FetchSample;
}

function scratchStore({
  manifest,
  servedRoot: root,
  folder,
  cache,
  fetch,
}: StoreOptions): DownloadStore<SampleDownload> {
  const requireUnchanged = firstReads({ manifest, root });
  /** The errors of unavailable files by key. Read-ahead would otherwise request them again with every block. */
  const unavailable = new Map<string, ThawError>();
  let files = 0;
  let removals: Promise<void> = Promise.resolve();

  /** A second try fixes corruption in transit, but not a file that has changed at the coordinator. */
  const fetchVerified = async ({ set, index }: SamplePosition, file: string): Promise<HashedFile> => {
    const sample = sampleFile(manifest, root, { set, index });
    const attempt = () => writeHashed(file, (write) => fetch({ dataDigest: manifest.digest, set, row: index, write }));
    const first = await attempt();
    if (sample.content === undefined || sample.content === first.content) return first;
    const second = await attempt();
    requireDigest(sample, second.content);
    return second;
  };

  return {
    async download(position): Promise<DownloadedFile> {
      const file = path.join(folder, String(files++));
      const identity = fileIdentityOf(columnsOf(manifest, position.set), position.index) as string;
      if (unavailable.has(position.key)) throw unavailable.get(position.key);
      await removals;
      try {
        const cached = await cache.restore(identity, file);
        const found = cached ?? (await fetchVerified(position, file));
        requireUnchanged(position, found.content);
        if (!cached) await cache.keep(identity, found);
        return found;
      } catch (thrown) {
        if (thrown instanceof ThawError && thrown.code === 'SampleUnavailable') unavailable.set(position.key, thrown);
        await remove(file);
        throw thrown;
      }
    },
    remove(file) {
      removals = Promise.all([removals, remove(file)]).then(() => undefined);
    },
  };
}

/** Chunks are collected up to this size, so a small file takes one write. */
const writeBytes = 2 ** 18;

async function writeHashed(
  file: string,
  produce: (write: (chunk: Uint8Array) => Promise<void>) => Promise<void>,
): Promise<HashedFile> {
  const hash = createHash('sha256');
  const chunks: Uint8Array[] = [];
  let [bytes, written] = [0, 0];
  const flush = async (): Promise<void> => {
    await appendFile(file, Buffer.concat(chunks.splice(0)), { flag: written === 0 ? 'w' : 'a' }).catch(
      failStorage(file, 'downloading a sample'),
    );
    written = bytes;
  };
  await produce(async (chunk) => {
    hash.update(chunk);
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes - written >= writeBytes) await flush();
  });
  await flush();
  return { path: file, bytes, content: hash.digest('hex').slice(0, contentDigits) };
}

/** Creates an empty folder for this process, and deletes those that killed trainers on this host have left. */
async function claimScratchFolder(parent: string): Promise<string> {
  const nameOf = (pid: number): string => `${pid}@${hostname()}`;
  for (const name of await readdir(parent).catch(() => [])) {
    const pid = Number.parseInt(name, 10);
    if (name === nameOf(pid) && (pid === process.pid || !isRunning(pid))) await removeFolder(path.join(parent, name));
  }
  const folder = path.resolve(parent, nameOf(process.pid));
  await mkdir(folder, { recursive: true }).catch(failStorage(folder, 'creating the folder for downloaded samples'));
  return folder;
}

/** A file that cannot be deleted only wastes space until the next trainer starts. */
function remove(file: string): Promise<void> {
  return unlink(file).catch(() => undefined);
}

function removeFolder(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true, maxRetries: 2 }).catch(() => undefined);
}

function* identitiesIn(manifest: DataManifest, sets: readonly SetName[]): Generator<string> {
  for (const set of sets) {
    const columns = columnsOf(manifest, set);
    for (let row = 0; row < columns.ids.length; row++) yield fileIdentityOf(columns, row) as string;
  }
}

/**
 * Tracks whether loading is held up by downloads. Blocks are consumed in the order of their requests, so only the
 * oldest open request matters: later ones may wait for room in the download budget just because decoding is slow.
 * Returns a function that registers the leases of one request, and returns the leases to use in their place.
 */
export function requestWatch(
  onChange: (isDownloading: boolean) => void,
): (leases: readonly FileLease[]) => FileLease[] {
  const open = new Set<OpenRequest>();
  let wasDownloading = false;
  const update = (): void => {
    const [oldest] = open;
    const isDownloading = oldest !== undefined && oldest.missing.size > 0;
    if (isDownloading !== wasDownloading) onChange(isDownloading);
    wasDownloading = isDownloading;
  };
  return (leases) => {
    const request = { unreleased: new Set(leases), missing: new Set(leases) };
    if (leases.length > 0) open.add(request);
    update();
    return leases.map((lease) => {
      const arrived = (): void => {
        request.missing.delete(lease);
        update();
      };
      lease.path.then(arrived, arrived);
      return {
        path: lease.path,
        release() {
          request.unreleased.delete(lease);
          if (request.unreleased.size === 0) open.delete(request);
          arrived();
          lease.release();
        },
      };
    });
  };
}
