// Takes the fingerprint of every text of a dataset. Those of a large or remote dataset are cached, so that it is read once.

import { hash } from 'node:crypto';
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import { readFile, utimes } from 'node:fs/promises';
import path from 'node:path';
import type { Column } from '@thaw/common/data/columns.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import pMap from 'p-map';
import type { FileDigestColumn, StampedFiles } from '../digests/digest-files.ts';
import { sampleEncoding } from '../extracted-samples.ts';
import type { IndexOptions } from '../locate-source.ts';
import type { ListedSample } from '../sample-list.ts';
import { printWords, textPrint, textRules } from './text-prints.ts';

/** Cache subfolder with one file per dataset. */
export const textPrintFolder = 'lookalikes';

export type TextLocation = Pick<ListedSample, 'file' | 'offset' | 'bytes'>;

/** Reads a text that is not on this machine. */
export type ReadRemoteText = (text: TextLocation) => Promise<Uint8Array>;

interface TextAccess {
  readonly readRemote?: ReadRemoteText | undefined;
  /** The job's `data.encoding`. */
  readonly encoding?: string | undefined;
}

interface CacheOptions extends Pick<IndexOptions, 'cacheDirectory' | 'keepsDigests'>, TextAccess {
  readonly files: FileDigestColumn | StampedFiles;
}

/** Smaller local datasets take about a second. */
const cachedMin = { texts: 20_000, bytes: 2 ** 24 };
const requestsMax = 32;

/** Like readTextPrints(). A cache that cannot be written only costs time. */
export async function cachedTextPrints(texts: Column<TextLocation>, options: CacheOptions): Promise<Uint32Array> {
  const { files, readRemote, cacheDirectory, keepsDigests = true, encoding = '' } = options;
  const isSmall = texts.length < cachedMin.texts && files.bytes.reduce((sum, one) => sum + one, 0) < cachedMin.bytes;
  if (isSmall && !readRemote) return (await readTextPrints(texts, options)).prints;
  // Different files can have equal stamps.
  const identity = 'stamps' in files ? [files.stamps.bytes, Buffer.from(locationsOf(texts))] : [files.digests.bytes];
  const key = hash('sha256', Buffer.concat([Buffer.from(textRules.rules + encoding), ...identity]));
  const file = path.join(cacheDirectory, textPrintFolder, `sha256-${key}.prints`);
  const cached = await readFile(file).catch(() => null);
  if (cached?.length === texts.length * textRules.rowBytes) {
    await utimes(file, new Date(), new Date()).catch(() => undefined);
    return new Uint32Array(new Uint8Array(cached).buffer);
  }
  const { prints, isWhole } = await readTextPrints(texts, options);
  if (isWhole && keepsDigests)
    await writeFileAtomic(file, viewBytes(prints), 'caching fingerprints').catch(() => undefined);
  return prints;
}

function locationsOf(texts: Column<TextLocation>): string {
  return Array.from(texts, ({ file, offset }) => `${file}:${offset}`).join('\n');
}

/** Returns [texts, printWords], with zeros for an unreadable text, which becomes a bad sample later. Throws BucketUnavailable. */
export async function readTextPrints(texts: Column<TextLocation>, { readRemote, encoding }: TextAccess = {}) {
  const prints = new Uint32Array(texts.length * printWords);
  const local = new LocalTexts();
  let isWhole = true;
  const take = async (text: TextLocation, row: number): Promise<void> => {
    try {
      const bytes = readRemote ? await readRemote(text) : local.read(text);
      const decoded = decodeText(bytes, sampleEncoding(text.file, encoding));
      if (typeof decoded === 'string') prints.set(textPrint(decoded), row * printWords);
    } catch (thrown) {
      if (thrown instanceof ThawError && thrown.code === 'BucketUnavailable') throw thrown;
      isWhole = false;
    }
  };
  await pMap(texts, take, { concurrency: readRemote ? requestsMax : 1 }).finally(() => local.close());
  return { prints, isWhole };
}

/** Keeps the latest file open, because a table's texts are ranges of one file. */
class LocalTexts {
  #open: { readonly file: string; readonly handle: number } | null = null;

  read({ file, offset, bytes = 0 }: TextLocation): Uint8Array {
    if (offset === undefined) return readFileSync(file);
    if (this.#open?.file !== file) this.close();
    this.#open ??= { file, handle: openSync(file, 'r') };
    const buffer = Buffer.allocUnsafe(bytes);
    return buffer.subarray(0, readSync(this.#open.handle, buffer, 0, bytes, offset));
  }

  close(): void {
    if (this.#open) closeSync(this.#open.handle);
    this.#open = null;
  }
}
