// Classifies HTTP error responses as transient or permanent.

import { findText, parseXml } from '../text/xml.ts';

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

export interface ErrorResponse {
  readonly refusal: Refusal;
  /** The S3 error code; empty if the response has none. */
  readonly code: string;
  /** Whether the request was signed with temporary credentials that have expired. */
  readonly isExpired: boolean;
  /** The start of the body. It may quote the request, so it must not appear in messages. */
  readonly body: string;
}

const busyCodes = new Set(['SlowDown', 'RequestTimeout', 'InternalError', 'ServiceUnavailable']);
const expiredCodes = new Set(['ExpiredToken', 'TokenRefreshRequired']);
const bodyBytesMax = 64 * 1024;

/** Like refusalOf(), but also reads the S3 error code in the body. */
export async function readErrorResponse(response: Response): Promise<ErrorResponse> {
  const body = await readBodyStart(response);
  const code = findText(parseXml(body), 'Code')?.match(/^\w{1,64}$/)?.[0] ?? '';
  const byStatus = refusalOf(response, `the server returned ${response.status} ${code || response.statusText}`.trim());
  const refusal = busyCodes.has(code) ? { ...byStatus, isRetryable: true } : byStatus;
  return { refusal, code, isExpired: expiredCodes.has(code), body };
}

async function readBodyStart(response: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    chunks.push(chunk as Uint8Array);
    bytes += (chunk as Uint8Array).length;
    if (bytes > bodyBytesMax) break;
  }
  return Buffer.concat(chunks).toString('utf8');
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
