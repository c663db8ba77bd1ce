// An on-disk cache of downloaded samples, so the coordinator sends each sample to a host only once across epochs,
// augmented views and jobs. The samples of one request form one immutable file, which every trainer on the host may
// read. Readers verify the content, so failures here only cost time.

import { randomBytes } from 'node:crypto';
import { type FileHandle, mkdir, open, readdir, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import type { Logger } from '@thaw/common/system/logger.ts';

/** The folder under the cache directory. Increment the version when the layout changes. */
export const sampleCacheFolder = path.join('samples', 'v1');

export interface SampleCacheOptions {
  readonly cacheDirectory: string;
  /** Maximum size of the folder, over all jobs. */
  readonly budgetBytes: number;
  /** The size in bytes of each sample that the job reads, by content ID. */
  readonly wanted: ReadonlyMap<string, number>;
  readonly log: Pick<Logger, 'warn'>;
}

export type NamedSample = readonly [content: string, bytes: Uint8Array];

export interface SampleCache {
  /** Reads a sample; null if it is not cached. The caller must verify the bytes against the content ID. */
  read(content: string): Promise<Uint8Array<ArrayBuffer> | null>;
  /** Writes samples, as far as there is room. */
  write(samples: readonly NamedSample[]): Promise<void>;
}

interface CachedLocation {
  readonly file: string;
  readonly offset: number;
  readonly bytes: number;
  readonly digest: string | undefined;
}

/**
 * A file's index. The file contains the index length (uint32, little-endian), the index as JSON, then the samples.
 * `digest` is present if the sample's name is not its content digest.
 */
type FileIndex = readonly (readonly [name: string, bytes: number, digest?: string])[];

const lengthBytes = 4;
/** Upper bound on the size of one index entry, including its share of the length prefix. */
const entryBytesMax = 100;
const extension = '.samples';

/** Upper bound on the disk space needed to cache samples of these sizes. */
export function bytesToCache(samples: Iterable<number>): number {
  let sum = 0;
  for (const bytes of samples) sum += bytes + entryBytesMax;
  return sum;
}

export async function sampleCache({
  cacheDirectory,
  budgetBytes,
  wanted,
  log,
}: SampleCacheOptions): Promise<SampleCache> {
  const folder = path.join(cacheDirectory, sampleCacheFolder);
  const locations = await locationsIn(folder, wanted);
  await makeRoom(folder, { budgetBytes, locations, wanted });
  let isWritable = true;
  return {
    async read(content) {
      const location = locations.get(content);
      if (!location) return null;
      const bytes = await readLocation(location).catch(() => null);
      if (bytes && (location.digest === undefined || location.digest === contentOf(bytes))) return bytes;
      locations.delete(content);
      return null;
    },
    async write(samples) {
      if (!isWritable || samples.length === 0) return;
      const parts = fileParts(samples);
      const size = parts.reduce((sum, { length }) => sum + length, 0);
      try {
        if ((await bytesIn(folder)) + size > budgetBytes) return;
        await mkdir(folder, { recursive: true });
        // The name contains the file size, so measuring the folder needs no stat() calls.
        const file = path.join(folder, `${size}-${randomBytes(8).toString('hex')}${extension}`);
        await writeFile(`${file}.part`, parts);
        await rename(`${file}.part`, file);
        for (const [content, location] of samplesOfPack(file, parts[0] as Buffer)) locations.set(content, location);
      } catch (thrown) {
        isWritable = false;
        const reason = thrown instanceof Error ? thrown.message : String(thrown);
        log.warn({ folder }, `stopped caching downloaded samples on disk: ${reason}; the job continues`);
      }
    },
  };
}

function fileParts(samples: readonly NamedSample[]): Uint8Array[] {
  const list: FileIndex = samples.map(([name, bytes]) => {
    const digest = contentOf(bytes);
    return digest === name ? [name, bytes.length] : [name, bytes.length, digest];
  });
  const text = Buffer.from(JSON.stringify(list));
  const length = Buffer.alloc(lengthBytes);
  length.writeUInt32LE(text.length);
  return [Buffer.concat([length, text]), ...samples.map(([, bytes]) => bytes)];
}

function samplesOfPack(file: string, header: Buffer): [content: string, CachedLocation][] {
  const list = JSON.parse(header.toString('utf8', lengthBytes)) as FileIndex;
  let offset = header.length;
  return list.map(([name, bytes, digest]) => {
    const location = { file, offset, bytes, digest };
    offset += bytes;
    return [name, location];
  });
}

/** Locates the job's cached samples. Deleted or corrupt files are treated as empty. */
async function locationsIn(folder: string, wanted: ReadonlyMap<string, number>): Promise<Map<string, CachedLocation>> {
  const locations = new Map<string, CachedLocation>();
  const now = new Date();
  for (const name of await filesIn(folder)) {
    const file = path.join(folder, name);
    const found = await withFile(file, async (handle) => {
      const length = (await readAt(handle, 0, lengthBytes)).readUInt32LE();
      return samplesOfPack(file, await readAt(handle, 0, lengthBytes + length));
    }).catch(() => []);
    const useful = found.filter(([content]) => wanted.has(content));
    for (const [content, location] of useful) locations.set(content, location);
    if (useful.length > 0) await utimes(file, now, now).catch(() => undefined);
  }
  return locations;
}

interface Room extends Pick<SampleCacheOptions, 'budgetBytes' | 'wanted'> {
  readonly locations: ReadonlyMap<string, CachedLocation>;
}

/** Evicts files that this job does not use, least recently used first, until its remaining samples fit. */
async function makeRoom(folder: string, { budgetBytes, wanted, locations }: Room): Promise<void> {
  const used = new Set([...locations.values()].map(({ file }) => file));
  const others: { file: string; bytes: number; usedAt: number }[] = [];
  for (const name of await filesIn(folder)) {
    const file = path.join(folder, name);
    const found = used.has(file) ? null : await stat(file).catch(() => null);
    if (found) others.push({ file, bytes: found.size, usedAt: found.mtimeMs });
  }
  const lacking = [...wanted].filter(([content]) => !locations.has(content)).map(([, bytes]) => bytes);
  let needed = (await bytesIn(folder)) + bytesToCache(lacking) - budgetBytes;
  for (const { file, bytes } of others.sort((a, b) => a.usedAt - b.usedAt)) {
    if (needed <= 0) return;
    await rm(file, { force: true });
    needed -= bytes;
  }
}

async function filesIn(folder: string): Promise<string[]> {
  return (await readdir(folder).catch(() => [])).filter((name) => name.endsWith(extension));
}

async function bytesIn(folder: string): Promise<number> {
  return (await filesIn(folder)).reduce((sum, name) => sum + Number.parseInt(name, 10), 0);
}

function readLocation({ file, offset, bytes }: CachedLocation): Promise<Uint8Array<ArrayBuffer>> {
  return withFile(file, (handle) => readAt(handle, offset, bytes));
}

async function withFile<T>(file: string, work: (handle: FileHandle) => Promise<T>): Promise<T> {
  const handle = await open(file);
  try {
    return await work(handle);
  } finally {
    await handle.close();
  }
}

/** Reads exactly `length` bytes at a position. Throws if the file is too short. */
async function readAt(handle: FileHandle, position: number, length: number): Promise<Buffer<ArrayBuffer>> {
  const buffer = Buffer.allocUnsafeSlow(length);
  for (let done = 0; done < length; ) {
    const { bytesRead } = await handle.read(buffer, done, length - done, position + done);
    if (bytesRead === 0)
      throw new Error(`unexpected end of file at byte ${position + done} while reading ${length} bytes`);
    done += bytesRead;
  }
  return buffer;
}
