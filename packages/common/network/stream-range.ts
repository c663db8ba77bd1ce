// Streams a file, or a byte range of it, over HTTP without retries. A transfer may take any time, but fails if the
// server falls silent.

/** Stall timeout: the longest wait for the response or for its next chunk. */
export const stallMilliseconds = 20_000;

export interface WantedRange {
  readonly offset: number;
  /** The range is clipped to the end of the file. Default: all remaining bytes. */
  readonly bytes?: number | undefined;
}

/** The part of a range after its first `skipped` bytes. */
export function remainderOf({ offset, bytes }: WantedRange, skipped: number): WantedRange {
  return { offset: offset + skipped, bytes: bytes === undefined ? undefined : bytes - skipped };
}

/** Sends a GET request with these headers. Throws unless the response is successful. */
export type SendRequest = (headers: Readonly<Record<string, string>>, signal: AbortSignal) => Promise<Response>;

/** Yields exactly the range, also from a server that ignores ranges. Its own errors are all transient. */
export async function* streamRange(send: SendRequest, range: WantedRange): AsyncGenerator<Uint8Array> {
  const { offset, bytes = Number.POSITIVE_INFINITY } = range;
  if (bytes === 0) return;
  const stall = stallTimer();
  try {
    const response = await requestRange(send, range, stall.signal);
    const { start, fileBytes } = extentOf(response);
    if (start > offset) throw new Error(`found a response from byte ${start}; expected byte ${offset}`);
    const end = offset + bytes;
    let position = start;
    stall.restart();
    for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
      // A slow consumer is not the server's fault.
      stall.stop();
      const wanted = chunk.subarray(Math.max(0, offset - position), end - position);
      if (wanted.length > 0) yield wanted;
      position += chunk.length;
      if (position > end) return;
      stall.restart();
    }
    const expected = Math.min(end, fileBytes ?? 0);
    if (position < expected) throw new Error(`the response ended at byte ${position}; expected ${expected}`);
  } finally {
    stall.close();
  }
}

async function requestRange(send: SendRequest, { offset, bytes }: WantedRange, signal: AbortSignal): Promise<Response> {
  const whole = { 'accept-encoding': 'identity' };
  if (offset === 0 && bytes === undefined) return send(whole, signal);
  const last = bytes === undefined ? '' : offset + bytes - 1;
  const response = await send({ ...whole, range: `bytes=${offset}-${last}` }, signal);
  // An object that is stored compressed is sent compressed, and cannot be decompressed from the middle.
  return response.status === 206 && compressionOf(response) !== null ? send(whole, signal) : response;
}

/** The offset of a response's first byte, and the size of the whole file if the server reports it. */
export function extentOf(response: Response): { readonly start: number; readonly fileBytes: number | undefined } {
  const { status, headers } = response;
  if (status !== 206) {
    const length = compressionOf(response) === null ? headers.get('content-length') : null;
    return { start: 0, fileBytes: length === null ? undefined : Number(length) };
  }
  const [, start, total] = /^bytes (\d+)-\d+\/(\d+|\*)$/.exec(headers.get('content-range') ?? '') ?? [];
  if (start === undefined) throw new Error('found a partial response without a valid Content-Range');
  return { start: Number(start), fileBytes: total === '*' ? undefined : Number(total) };
}

/**
 * Encodings that `fetch` decompresses. Others are left over from S3 uploads (aws-chunked) or describe the file itself.
 */
const decodedByFetch = /\b(x-)?(gzip|deflate|br|zstd|compress)\b/i;

/** A response's transfer compression, or null. Its length and ranges refer to the compressed bytes. */
export function compressionOf({ headers }: Response): string | null {
  const encoding = headers.get('content-encoding') ?? '';
  return decodedByFetch.test(encoding) ? encoding : null;
}

export interface StallTimer {
  /** Aborts the request when the timer expires. */
  readonly signal: AbortSignal;
  restart(): void;
  stop(): void;
  /** Stops the timer and aborts the request, because an unconsumed body would keep its connection open. */
  close(): void;
}

/** Starts the stall timer of one request. */
export function stallTimer(milliseconds = stallMilliseconds): StallTimer {
  const controller = new AbortController();
  const expire = (): void => controller.abort(new Error(`the connection stalled for ${milliseconds / 1000} s`));
  let timer = setTimeout(expire, milliseconds);
  return {
    signal: controller.signal,
    restart() {
      clearTimeout(timer);
      if (!controller.signal.aborted) timer = setTimeout(expire, milliseconds);
    },
    stop: () => clearTimeout(timer),
    close() {
      clearTimeout(timer);
      controller.abort();
    },
  };
}
