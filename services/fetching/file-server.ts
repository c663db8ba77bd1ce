// The common interface of web servers, S3 and the Hugging Face Hub. Limits and resuming are shared, in download.ts.

export interface FileServer {
  /** Name of the header that asks for a range only if the file still has this ETag. */
  readonly ifSame: 'if-range' | 'if-match';
  /** A note for the user about how requests are made; may be empty. */
  readonly remark: string;
  /** Sends a GET request. Returns the response, or the reason it was not sent. Errors of `fetch` propagate. */
  request(url: URL, headers: Readonly<Record<string, string>>, signal: AbortSignal): Promise<Response | Refusal>;
  /** A URL from which the file can be read for `seconds` without credentials. */
  readable(url: URL, seconds: number): Promise<URL>;
  /** Explains an error response. */
  refusal(response: Response): Promise<Refusal>;
}

export interface Refusal {
  /** The reason, for messages. Never contains a secret. */
  readonly reason: string;
  /** True if a retry may succeed. */
  readonly isRetryable: boolean;
  /** Seconds to wait before retrying, if the server specifies them. */
  readonly afterSeconds?: number | undefined;
}

/** Builds a refusal from a response. The status determines whether to retry, and the headers when. */
export function refusalOf({ status, headers }: Response, reason: string): Refusal {
  return isBusy(status)
    ? { reason, isRetryable: true, afterSeconds: busySeconds(headers) }
    : { reason, isRetryable: false };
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

/** Whether the HTTP status indicates a transient failure. */
export function isBusy(status: number): boolean {
  return status >= 500 || status === 429 || status === 408;
}

/** Seconds to wait before retrying, from Retry-After (seconds or a date) or the Hub's `ratelimit: "api";r=0;t=55`. */
function busySeconds(headers: Headers): number | undefined {
  const after = headers.get('retry-after')?.trim() ?? '';
  if (/^\d{1,9}$/.test(after)) return Number(after);
  const until = Date.parse(after);
  if (!Number.isNaN(until)) return Math.max(0, Math.ceil((until - Date.now()) / 1000));
  const window = /\br=0\s*;\s*t=(\d{1,9})/.exec(headers.get('ratelimit') ?? '')?.[1];
  return window === undefined ? undefined : Number(window);
}
