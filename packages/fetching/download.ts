// Downloads a file, resuming after interruptions as long as the server's copy is unchanged. Stall time, size and
// attempts are limited.

import { open, readFile, stat, writeFile } from 'node:fs/promises';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Refusal } from '@thaw/common/network/refusal.ts';
import { RetriesExhausted, requestRetries, ServerBusy } from '@thaw/common/network/request-retries.ts';
import { compressionOf } from '@thaw/common/network/stream-range.ts';
import type { WithDownloadListener } from './download-listener.ts';
import type { SourceUrl } from './source-url.ts';

export interface DownloadLimits {
  readonly bytesMax: number;
  /** Time in which at least `progressBytes` have to arrive. */
  readonly silenceMilliseconds: number;
  readonly progressBytes: number;
  readonly triesMax: number;
  /** Pause before the second try; it doubles before each further one. */
  readonly pauseMilliseconds: number;
}

export const downloadBytesMax = 16 * 1024 ** 3;

const defaultLimits: DownloadLimits = {
  bytesMax: downloadBytesMax,
  silenceMilliseconds: 60_000,
  progressBytes: 64 * 1024,
  triesMax: 5,
  pauseMilliseconds: 500,
};

export interface DownloadOptions extends WithDownloadListener {
  /** Path of the file to write. While it is incomplete, its ETag is in a file next to it. */
  readonly part: string;
  /** ETag of the file that the caller already has; null if it has none. */
  readonly known: string | null;
  readonly limits?: Partial<DownloadLimits> | undefined;
  /** True if the file is immutable, so that a partial download can resume regardless of the ETag. */
  readonly isFixed?: boolean;
}

/** Returns the ETag of the whole file, null if the server gives none, or `unchanged`. Throws SourceNotFound. */
export async function download(address: SourceUrl, options: DownloadOptions): Promise<string | null> {
  const limits = { ...defaultLimits, ...options.limits };
  const { fetching } = options;
  try {
    return await retry(
      () => tryOnce(address, { ...options, limits }),
      requestRetries({
        ...limits,
        ...address.server.retryPolicy,
        shown: address.shown,
        fetching,
      }),
    );
  } catch (thrown) {
    throw thrown instanceof RetriesExhausted ? notFetched(address, thrown.message, thrown.cause) : thrown;
  }
}

interface Attempt extends DownloadOptions {
  readonly limits: DownloadLimits;
}

async function tryOnce(address: SourceUrl, attempt: Attempt): Promise<string | null> {
  const { part, known, limits, fetching, isFixed = false } = attempt;
  const partial = await resumablePart(part, isFixed);
  const stall = new AbortController();
  const { silenceMilliseconds, progressBytes } = limits;
  const stallMessage = `the download stalled (fewer than ${progressBytes} bytes in ${silenceMilliseconds} ms)`;
  const abortStalled = (): void => stall.abort(new Error(stallMessage));
  const timer = setTimeout(abortStalled, silenceMilliseconds);
  try {
    const { server, url } = address;
    const headers: Record<string, string> = { 'accept-encoding': 'identity' };
    if (partial) headers.range = `bytes=${partial.bytes}-`;
    if (partial && !isFixed) headers[server.ifSame] = partial.etag;
    else if (known !== null && !partial) headers['if-none-match'] = known;
    const response = await server.request(url, headers, stall.signal);
    if (!(response instanceof Response)) throw refused(address, response);
    if (response.status === 304 && !partial && known !== null) return 'unchanged';
    await requireUsableResponse(address, response, part);
    const from = response.status === 206 ? (partial?.bytes ?? 0) : 0;
    const length = lengthOf(response, from);
    if (length > limits.bytesMax)
      throw notFetched(address, `it has ${length} bytes; expected at most ${limits.bytesMax}`);
    const etag = response.headers.get('etag');
    if (from > 0 && !isFixed && etag !== null && etag !== partial?.etag) {
      await writeFile(etagFile(part), '');
      throw new Error(`the file changed during the download: found ETag ${etag}; expected ${partial?.etag}`);
    }
    await writeFile(etagFile(part), etag !== null && !etag.startsWith('W/') ? etag : '');
    fetching?.(address.shown);
    timer.refresh();
    const written = await append({ response, part, from, limits, onProgress: () => timer.refresh() });
    if (written > limits.bytesMax) throw notFetched(address, `it has more than ${limits.bytesMax} bytes`);
    if (!Number.isNaN(length) && written !== length) throw new Error(`found ${written} bytes; expected ${length}`);
    return etag;
  } finally {
    clearTimeout(timer);
    stall.abort(); // an unconsumed response body would keep its connection open
  }
}

/** Size of the whole file, or NaN if unknown. A response may contain less than the requested range. */
function lengthOf({ status, headers }: Response, from: number): number {
  if (status !== 206) return Number(headers.get('content-length') ?? Number.NaN);
  const range = headers.get('content-range');
  if (!range?.startsWith(`bytes ${from}-`)) throw new Error(`found the range ${range}; expected ${from}-`);
  const total = /\/(\d+)$/.exec(range)?.[1];
  return total === undefined ? Number(headers.get('content-length') ?? Number.NaN) + from : Number(total);
}

/** The file that stores the ETag for resuming; empty if there is no strong ETag. */
export function etagFile(part: string): string {
  return `${part}.etag`;
}

/** The partial download of an earlier attempt; null if there is none that can be resumed. */
async function resumablePart(part: string, isFixed: boolean): Promise<{ bytes: number; etag: string } | null> {
  const found = await stat(part).catch(() => null);
  const etag = await readFile(etagFile(part), 'utf8').catch(() => '');
  return found && found.size > 0 && (isFixed || etag !== '') ? { bytes: found.size, etag } : null;
}

/** Throws an Error if another try may help, and SourceNotFound if not. */
async function requireUsableResponse(address: SourceUrl, response: Response, part: string): Promise<void> {
  const { ok, status, statusText } = response;
  const encoding = compressionOf(response);
  if (ok && encoding === null) return;
  // It could decompress to any size, and ranges would refer to the compressed bytes.
  if (ok)
    throw notFetched(address, `the response is compressed (content-encoding ${encoding}); expected the file unencoded`);
  if (status === 304 || status === 412 || status === 416) {
    // The partial download is stale, or the 304 was unsolicited. The next attempt starts from the beginning.
    await writeFile(etagFile(part), '');
    throw new Error(`the server returned ${status} ${statusText}`.trim());
  }
  throw refused(address, await address.server.refusal(response));
}

function refused(address: SourceUrl, refusal: Refusal): Error {
  return refusal.isRetryable ? new ServerBusy(refusal) : notFetched(address, refusal.reason);
}

interface Append {
  readonly response: Response;
  readonly part: string;
  readonly from: number;
  readonly limits: DownloadLimits;
  /** Called each time enough bytes have come to count as progress. */
  readonly onProgress: () => void;
}

/** Appends a response body to the file and syncs it. Returns the new file size. */
async function append({ response, part, from, limits, onProgress }: Append): Promise<number> {
  const handle = await open(part, from > 0 ? 'a' : 'w');
  let at = from;
  let bytesSinceProgress = 0;
  try {
    for await (const chunk of response.body ?? []) {
      bytesSinceProgress += (chunk as Uint8Array).length;
      if (bytesSinceProgress >= limits.progressBytes) {
        bytesSinceProgress = 0;
        onProgress();
      }
      await handle.appendFile(chunk as Uint8Array);
      at += (chunk as Uint8Array).length;
      if (at > limits.bytesMax) break;
    }
    await handle.sync();
  } finally {
    await handle.close();
  }
  return at;
}

function notFetched({ shown }: SourceUrl, reason: string, cause?: unknown): ThawError {
  return new ThawError('SourceNotFound', `spec.model.source: ${shown} cannot be downloaded: ${reason}`, { cause });
}
