// Extracts inline samples from a table or a large file into one cache file, so that each sample is a byte range of that
// file. Writes are synchronous, because one await per row would slow down large tables.

import { createHash } from 'node:crypto';
import { closeSync, mkdirSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import path from 'node:path';
import { CountList } from '@thaw/common/data/columns.ts';
import { digestOf } from '@thaw/common/data/digest.ts';
import type { FileRange } from '@thaw/common/data/sample-file.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { temporaryName } from '@thaw/common/system/write-file.ts';
import { FileDigestColumn } from './digests/digest-files.ts';
import { digestBytes } from './digests/file-stamps.ts';

/** Cache subfolder for the files of extracted samples. */
export const writtenFolder = 'written';

const extension = '.texts';

/** Returns the encoding of a sample in a file. Extracted samples are UTF-8, whatever the encoding of their source. */
export function sampleEncoding(file: string, datasetEncoding: string | undefined): string | undefined {
  return file.endsWith(extension) ? undefined : datasetEncoding;
}

const writeBufferBytes = 2 ** 20;

export class ExtractedSamples {
  readonly #file: string;
  readonly #temporary: string;
  #handle: number | null = null;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #offset = 0;
  readonly #lengths = new CountList();
  #digests = Buffer.alloc(0);

  /** `source` is the cache key, and must include everything that affects the content. */
  constructor(cacheDirectory: string, source: string) {
    this.#file = path.join(cacheDirectory, writtenFolder, `${digestOf(source).slice(-32)}${extension}`);
    this.#temporary = temporaryName(this.#file);
  }

  get length(): number {
    return this.#lengths.length;
  }

  add(sample: string | Uint8Array): FileRange {
    const bytes = Buffer.from(sample);
    const range = { file: this.#file, offset: this.#offset, bytes: bytes.length };
    this.#offset += bytes.length;
    this.#keepDigest(createHash('sha256').update(bytes).digest());
    this.#lengths.push(bytes.length);
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    if (this.#waitingBytes >= writeBufferBytes) this.#flush();
    return range;
  }

  /** Sizes and digests of the samples, in the order in which they were added. */
  facts(): FileDigestColumn {
    const { length } = this;
    return new FileDigestColumn(Float64Array.from(this.#lengths), this.#digests.subarray(0, digestBytes * length));
  }

  /** Gives the file its final name if it is complete, and removes it otherwise. */
  close({ isWhole }: { readonly isWhole: boolean }): void {
    if (isWhole && this.length > 0) this.#flush();
    if (this.#handle === null) return;
    closeSync(this.#handle);
    this.#handle = null;
    if (isWhole) renameSync(this.#temporary, this.#file);
    else rmSync(this.#temporary, { force: true });
  }

  #keepDigest(digest: Buffer): void {
    const at = digestBytes * this.length;
    if (at >= this.#digests.length) {
      const larger = Buffer.alloc(Math.max(1024 * digestBytes, 2 * this.#digests.length));
      this.#digests.copy(larger);
      this.#digests = larger;
    }
    digest.copy(this.#digests, at);
  }

  #flush(): void {
    try {
      if (this.#handle === null) {
        mkdirSync(path.dirname(this.#file), { recursive: true });
        this.#handle = openSync(this.#temporary, 'wx');
      }
      const bytes = Buffer.concat(this.#waiting);
      for (let at = 0; at < bytes.length; ) at += writeSync(this.#handle, bytes, at);
      [this.#waiting, this.#waitingBytes] = [[], 0];
    } catch (thrown) {
      throw storageFailed(thrown, this.#file, 'caching inline samples');
    }
  }
}

/** Runs `list` and returns its result with the extracted samples. If `list` fails, the samples are discarded. */
export async function listWithExtraction<Found extends object>(
  cacheDirectory: string,
  source: string,
  list: (written: ExtractedSamples) => Promise<Found>,
): Promise<Found & { readonly written: ExtractedSamples }> {
  const written = new ExtractedSamples(cacheDirectory, source);
  let isWhole = false;
  try {
    const found = await list(written);
    isWhole = true;
    return { ...found, written };
  } finally {
    written.close({ isWhole });
  }
}
