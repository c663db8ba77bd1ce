// Downloads sample files into a scratch folder. A file is hashed on the way and verified before a loader sees it. A long
// recording is downloaded in parts instead, each of which must have the object's listed ETag.

import { createHash } from 'node:crypto';
import { appendFile, unlink } from 'node:fs/promises';
import path from 'node:path';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import {
  columnsOf,
  contentDigits,
  type DataManifest,
  fileIdentityOf,
  timeRangeOf,
} from '@thaw/common/data/manifest.ts';
import { requireDigest, type SamplePosition, sampleFile } from '@thaw/common/data/sample-file.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FetchSample } from '../link/sample-fetcher.ts';
import { firstReads } from './detect-changes.ts';
import type { DownloadedFile, DownloadStore, WantedFile } from './download-scheduler.ts';
import { type FetchRange, partialRecording } from './partial-recording.ts';
import type { HashedFile, SampleCache } from './sample-cache.ts';

export type SampleDownload = WantedFile & SamplePosition;

export interface ScratchStore extends DownloadStore<SampleDownload> {
  /** Returns `file` once it has the bytes of a sample in it. */
  complete(file: string, sample: SamplePosition): Promise<string>;
  /** Lets the unavailable files be requested again. */
  forgetUnavailable(): void;
}

/** A smaller recording takes less time than the further requests for its parts. */
const partialBytesMin = 16 * 2 ** 20;

export interface ScratchOptions {
  /** The data's folder on the coordinator's machine, for messages about its files. */
  readonly servedRoot: string;
  /** Whether a recording may be downloaded in parts. */
  readonly readsParts?: boolean;
  readonly manifest: DataManifest;
  readonly folder: string;
  readonly cache: SampleCache;
  readonly fetch: FetchSample;
}

export function scratchStore({
  readsParts,
  manifest,
  servedRoot: root,
  folder,
  cache,
  fetch,
}: ScratchOptions): ScratchStore {
  const requireUnchanged = firstReads({ manifest, root });
  /** The errors of unavailable files by key. Read-ahead would otherwise request them again with every block. */
  const unavailable = new Map<string, ThawError>();
  const recordings = new Map<string, FetchRange>();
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

  const openRecording = async (
    { set, index, bytes = 0 }: SampleDownload,
    file: string,
  ): Promise<DownloadedFile | null> => {
    const columns = columnsOf(manifest, set);
    const isObject = set !== 'retention' && !isFrameFolder(columns.paths.at(index) as string);
    if (!readsParts || !isObject || bytes < partialBytesMin || !timeRangeOf(columns, index)) return null;
    const fetchRange = await partialRecording(file, bytes, (part, write) =>
      fetch({ dataDigest: manifest.digest, set, row: index, part, write }),
    );
    if (fetchRange) recordings.set(file, fetchRange);
    return fetchRange && { path: file, bytes };
  };

  return {
    forgetUnavailable: () => unavailable.clear(),
    async complete(file, { set, index }) {
      await recordings.get(file)?.(timeRangeOf(columnsOf(manifest, set), index) ?? { start: 0 });
      return file;
    },
    async download(position): Promise<DownloadedFile> {
      const file = path.join(folder, String(files++));
      const identity = fileIdentityOf(columnsOf(manifest, position.set), position.index) as string;
      if (unavailable.has(position.key)) throw unavailable.get(position.key);
      await removals;
      try {
        const cached = await cache.restore(identity, file);
        const partial = !cached && (await openRecording(position, file));
        if (partial) return partial;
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
      recordings.delete(file);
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

/** A file that cannot be deleted only wastes space until the next trainer starts. */
function remove(file: string): Promise<void> {
  return unlink(file).catch(() => undefined);
}
