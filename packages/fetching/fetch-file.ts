// Downloads a file from the web or S3 into the cache, atomically and keyed by its digest. An interrupted download
// resumes if the server's copy is unchanged (ETag, If-Range). A URL that ends in `#sha256=…` is verified and requested
// only once; any other is revalidated each time.

import { readFile, rename, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import { digestOfFile } from '@thaw/common/data/digest-of-file.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { makeFolder, temporaryName, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { z } from 'zod';
import { type DownloadLimits, download, etagFile } from './download.ts';
import type { WithDownloadListener } from './download-listener.ts';
import type { SourceUrl } from './source-url.ts';

export interface FetchedFile {
  /** Absolute path. The file name comes from the URL. */
  readonly file: string;
  /** Digest of the content, in hexadecimal. */
  readonly sha256: string;
  /** The URL for messages, without credentials. */
  readonly shown: string;
  /** A warning if the URL is not pinned to a digest; otherwise null. */
  readonly warning: string | null;
}

export interface FetchOptions extends WithDownloadListener {
  readonly cacheDirectory: string;
  readonly limits?: Partial<DownloadLimits>;
}

const recordSchema = z.object({
  version: z.literal(1),
  etag: z.string().nullable(),
  sha256: z.string(),
  name: z.string(),
});
type DownloadRecord = z.infer<typeof recordSchema>;

/** Fetches a file unless it is cached. Throws SourceNotFound, ModelInvalid (another digest) or StorageFailed. */
export async function fetchFile(address: SourceUrl, options: FetchOptions): Promise<FetchedFile> {
  const { cacheDirectory, limits, fetching } = options;
  const folder = sourcesFolder(cacheDirectory);
  const cachePath = (sha256: string): string => path.join(folder, sha256, address.name);
  if (address.sha256 !== null && (await hashOf(cachePath(address.sha256))) === address.sha256) {
    return { file: cachePath(address.sha256), sha256: address.sha256, shown: address.shown, warning: null };
  }
  const addressKey = digestOf(address.url.href).slice('sha256:'.length);
  const recordFile = path.join(folder, 'addresses', `${addressKey}.json`);
  const leftover = path.join(folder, 'addresses', addressKey);
  const known = await readRecord(recordFile, cachePath);
  const part = temporaryName(leftover);
  try {
    await makeFolder(path.dirname(part));
    await movePart(leftover, part);
    const etag = await download(address, { part, known: known?.etag ?? null, limits, fetching });
    if (etag === 'unchanged' && known) {
      requireDigest(address, known.sha256);
      return fetched(address, known, cachePath);
    }
    const sha256 = (await hashOf(part)) as string;
    requireDigest(address, sha256);
    await makeFolder(path.dirname(cachePath(sha256)));
    await rename(part, cachePath(sha256));
    const record: DownloadRecord = { version: 1, etag, sha256, name: address.name };
    await writeFileAtomic(recordFile, `${JSON.stringify(record)}\n`, 'recording the download');
    return fetched(address, record, cachePath);
  } catch (thrown) {
    if (!isDigestMismatch(thrown)) await movePart(part, leftover);
    throw storageFailed(thrown, part, `downloading ${address.shown}`);
  } finally {
    for (const left of [part, etagFile(part)]) await rm(left, { force: true });
  }
}

/** The warning for a source without a digest. `by` describes how changes are detected. */
export function unpinnedWarning({ shown, server }: SourceUrl, { by, sha256 }: { by: string; sha256: string }): string {
  const how = server.remark === '' ? by : `${by}; ${server.remark}`;
  return `${shown} is not pinned and may change (${how}); to pin it, append #sha256=${sha256} to the URL`;
}

export function sourcesFolder(cacheDirectory: string): string {
  return path.join(cacheDirectory, 'sources');
}

function fetched(
  address: SourceUrl,
  { etag, sha256 }: DownloadRecord,
  cachePath: (sha256: string) => string,
): FetchedFile {
  const by = etag === null ? 'the server sends no ETag' : `its ETag is ${etag}`;
  const warning = unpinnedWarning(address, { by, sha256 });
  return { file: cachePath(sha256), sha256, shown: address.shown, warning: address.sha256 === null ? warning : null };
}

/** Moves a partial download and its ETag, if it is there. Of two processes that try, one gets it. */
async function movePart(from: string, to: string): Promise<void> {
  const moved = await rename(from, to).then(
    () => true,
    () => false,
  );
  if (moved) await rename(etagFile(from), etagFile(to)).catch(() => undefined);
}

/** The record of an earlier download from this URL, if the cached file is still intact. */
async function readRecord(file: string, cachePath: (sha256: string) => string): Promise<DownloadRecord | null> {
  const json = await readFile(file, 'utf8')
    .then((text) => JSON.parse(text) as unknown)
    .catch(() => null); // without a readable record, the file is downloaded again
  const { success, data } = recordSchema.safeParse(json);
  return success && (await hashOf(cachePath(data.sha256))) === data.sha256 ? data : null;
}

/** The file's sha256 in hexadecimal; null if there is no such file. */
export async function hashOf(file: string): Promise<string | null> {
  if ((await stat(file).catch(() => null)) === null) return null;
  return (await digestOfFile(file)).found.slice('sha256:'.length);
}

function requireDigest({ shown, sha256: expected }: SourceUrl, found: string): void {
  if (expected === null || found === expected) return;
  throw new ThawError('ModelInvalid', `${shown}: found sha256=${found}; expected sha256=${expected}`);
}

/** Whether a download had the wrong digest, so that the next run cannot use its bytes. */
function isDigestMismatch(thrown: unknown): boolean {
  return thrown instanceof ThawError && thrown.code === 'ModelInvalid';
}
