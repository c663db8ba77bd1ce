// Downloads a trainer's samples in the comms thread, and lends their files to the loader threads.

import { mkdir, readdir, rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import path from 'node:path';
import { columnsOf, type DataManifest, fileIdentityOf, fileNameOf, type SetName } from '@thaw/common/data/manifest.ts';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import type { SamplePosition } from '@thaw/common/data/sample-file.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { isRunning } from '@thaw/common/system/running-process.ts';
import type { FetchSample } from '../link/sample-fetcher.ts';
import { DownloadScheduler, type FileLease } from './download-scheduler.ts';
import { type DownloadRequest, lend, type SampleLease } from './lease-channel.ts';
import { sampleCache } from './sample-cache.ts';
import { type SampleDownload, type ScratchOptions, type ScratchStore, scratchStore } from './scratch-store.ts';

/** The folder under the cache directory that has a scratch folder for each trainer process. */
export const scratchFolder = 'downloading';

export interface DownloadSettings extends Pick<ScratchOptions, 'servedRoot' | 'readsParts'> {
  /** The serialized manifest. */
  readonly manifest: Uint8Array;
  /** The splits that are not on this machine. */
  readonly sets: readonly SetName[];
  /** Larger files are not downloaded, because they cannot be decoded. */
  readonly fileBytesMax: number;
  readonly cacheDirectory: string;
  /** Budgets of the scratch folder and of the host's sample cache. */
  readonly scratchBytes: number;
  readonly cacheBytes: number;
}

export interface SampleDownloads extends Pick<ScratchStore, 'forgetUnavailable'> {
  request(request: DownloadRequest): void;
  /** Deletes the scratch folder. */
  close(): Promise<void>;
}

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
  const { sets, fileBytesMax, cacheDirectory, scratchBytes, cacheBytes } = settings;
  const manifest = readManifest(settings.manifest);
  const folder = await claimScratchFolder(path.join(cacheDirectory, scratchFolder));
  const cache = await sampleCache({
    cacheDirectory,
    budgetBytes: cacheBytes,
    wanted: identitiesIn(manifest, sets),
    log,
  });
  const store = scratchStore({ ...settings, manifest, folder, cache, fetch });
  const scheduler = new DownloadScheduler(store, scratchBytes);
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
      const completed = (lease: FileLease, i: number): FileLease => ({
        path: lease.path.then((file) => store.complete(file, files[i] as SampleDownload)),
        release: lease.release,
      });
      const leases = watch(scheduler.request(files, filesOf(following)).map(completed));
      const nextLease = (position: SamplePosition) => (isDownloaded(position) && leases.shift()) || notDownloaded;
      for (const { port, positions } of groups) lend(port, positions.map(nextLease));
    },
    forgetUnavailable: store.forgetUnavailable,
    close: () => removeFolder(folder),
  };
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
