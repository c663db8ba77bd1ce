// Downloads only the parts of a long recording that its requested time ranges need, into a sparse file of the
// recording's size. Each part is downloaded once for as long as the file exists.

import { open, truncate, writeFile } from 'node:fs/promises';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ByteRange, neededBytes } from '@thaw/tasks/modalities/clips/needed-bytes.ts';
import { withReader } from '@thaw/tasks/modalities/read-content.ts';

/** `write` receives each byte of the part once, in order. */
export type FetchPart = (part: ByteRange, write: (chunk: Uint8Array) => Promise<void>) => Promise<void>;

/** Resolves when the file has everything that the range's clips are decoded from. */
export type FetchRange = (range: TimeRange) => Promise<void>;

const blockBytes = 2 ** 16;

/** Downloads the index. Returns null if it cannot locate ranges. Throws StorageFailed, or the errors of `fetch`. */
export async function partialRecording(file: string, fileBytes: number, fetch: FetchPart): Promise<FetchRange | null> {
  const failed = failStorage(file, 'downloading a sample');
  await writeFile(file, '').catch(failed);
  await truncate(file, fileBytes).catch(failed);
  /** The download of each block that has been requested. */
  const blocks = new Map<number, Promise<void>>();

  const download = async (from: number, to: number): Promise<void> => {
    const handle = await open(file, 'r+').catch(failed);
    let position = from;
    await fetch({ offset: from, bytes: to - from }, async (chunk) => {
      for (let done = 0; done < chunk.length; )
        done += (await handle.write(chunk, done, chunk.length - done, position + done).catch(failed)).bytesWritten;
      position += chunk.length;
    }).finally(() => handle.close());
    if (position !== to)
      throw new ThawError('BlobCorrupt', `a recording's download ended at byte ${position}; expected ${to}`);
  };

  const ensure = async ({ offset, bytes }: ByteRange): Promise<void> => {
    const end = Math.ceil(Math.min(fileBytes, offset + bytes) / blockBytes);
    const pending = new Set<Promise<void> | undefined>();
    for (let first = Math.floor(offset / blockBytes); first < end; first++) {
      const missing: number[] = [];
      for (let block = first; block < end && !blocks.has(block); block++) missing.push(block);
      if (missing.length > 0) {
        const started = download(first * blockBytes, Math.min(fileBytes, (first + missing.length) * blockBytes));
        for (const block of missing) blocks.set(block, started);
        started.catch(() => missing.map((block) => blocks.delete(block)));
      }
      pending.add(blocks.get(first));
    }
    await Promise.all(pending);
  };

  const partsOf = await neededBytes(async (offset, bytes) => {
    // The header of the next box follows.
    await ensure({ offset, bytes: bytes + 64 });
    return withReader(file, (read) => read(offset, bytes));
  }, fileBytes);
  return partsOf && (async (range) => void (await Promise.all(partsOf(range).map(ensure))));
}
