// Reads a file from a web server or bucket into memory, with retries. Stall time, size and attempts are limited.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { RetriesExhausted, retryRequest, ServerBusy } from '@thaw/common/network/retry-request.ts';
import { compressionOf } from '@thaw/common/network/stream-range.ts';
import type { WithDownloadListener } from './download-listener.ts';
import type { FileServer } from './file-server.ts';

export interface RemoteFile {
  readonly server: FileServer;
  readonly url: URL;
  /** The URL for messages, without credentials. */
  readonly shown: string;
}

export interface ReadOptions extends WithDownloadListener {
  readonly bytesMax: number;
  /** The byte range to read, clipped to the end of the file. Default: the whole file. */
  readonly part?: FilePart | undefined;
}

export interface FilePart {
  /** The part's first byte. */
  readonly offset: number;
  readonly bytes: number;
}

export interface ReadBytes {
  readonly bytes: Buffer;
  readonly etag: string | null;
  /** Length of the whole file, where a part was read. */
  readonly fileBytes?: number;
}

const triesMax = 5;
/** Pause before the second try; it doubles before each further one. */
const pauseMilliseconds = 250;
/** Stall timeout: the longest wait for the next chunk. */
const silenceMilliseconds = 60_000;

/** Reads a file, or a part of it. `what` begins the error messages, such as the job's field. Throws SourceNotFound. */
export async function readRemote(
  file: RemoteFile,
  what: string,
  { fetching, ...options }: ReadOptions,
): Promise<ReadBytes> {
  const retryPolicy = { triesMax, pauseMilliseconds, shown: file.shown, fetching };
  try {
    return await retryRequest(() => readOnce(file, what, options), retryPolicy);
  } catch (thrown) {
    throw thrown instanceof RetriesExhausted ? notRead(file, what, thrown.message) : thrown;
  }
}

async function readOnce(file: RemoteFile, what: string, { bytesMax, part }: ReadOptions): Promise<ReadBytes> {
  const stall = new AbortController();
  const reason = new Error(`no data received for ${silenceMilliseconds} ms`);
  const timer = setTimeout(() => stall.abort(reason), silenceMilliseconds);
  try {
    const headers = { 'accept-encoding': 'identity', ...(part && { range: rangeOf(part) }) };
    const response = await file.server.request(file.url, headers, stall.signal);
    if (!(response instanceof Response)) throw notRead(file, what, response.reason);
    if (!response.ok) {
      const refusal = await file.server.refusal(response);
      throw refusal.isRetryable ? new ServerBusy(refusal) : notRead(file, what, refusal.reason);
    }
    const fileBytes = part && lengthInRange(response.headers.get('content-range'), part);
    if (fileBytes === null) throw notRead(file, what, 'the server does not support range requests');
    // Objects may be stored compressed and are then sent compressed, whatever was asked for.
    const contentLength = compressionOf(response) === null ? response.headers.get('content-length') : null;
    const length = Number(contentLength ?? Number.NaN);
    const chunks: Uint8Array[] = [];
    let read = 0;
    for await (const chunk of response.body ?? []) {
      timer.refresh();
      chunks.push(chunk as Uint8Array);
      read += (chunk as Uint8Array).length;
      if (read > bytesMax) throw notRead(file, what, `it has more than ${bytesMax} bytes`);
    }
    if (!Number.isNaN(length) && read !== length) throw new Error(`found ${read} bytes; expected ${length}`);
    const etag = response.headers.get('etag');
    return { bytes: Buffer.concat(chunks), etag, ...(fileBytes !== undefined && { fileBytes }) };
  } finally {
    clearTimeout(timer);
    stall.abort(); // an unconsumed response body would keep its connection open
  }
}

/** The Range header for a part of a file. */
export function rangeOf({ offset, bytes }: FilePart): string {
  return `bytes=${offset}-${offset + bytes - 1}`;
}

/** The total file size from Content-Range; null if the response is not the requested range. */
function lengthInRange(range: string | null, { offset }: FilePart): number | null {
  const [, start, total] = /^bytes (\d+)-\d+\/(\d+)$/.exec(range ?? '') ?? [];
  return Number(start) === offset ? Number(total) : null;
}

function notRead({ shown }: RemoteFile, what: string, reason: string): ThawError {
  return new ThawError('SourceNotFound', `${what}: ${shown} cannot be read: ${reason}`);
}
