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

/** S3 passes on the errors of KMS with status 400, some with the prefix "KMS.". */
const busyCodes =
  /^(KMS\.)?(SlowDown|RequestTimeout|InternalError|ServiceUnavailable|Throttling|RequestThrottled|RequestLimitExceeded|TooManyRequests|KMSInternal|DependencyTimeout|KeyUnavailable)(Exception)?$/;
const expiredCodes = new Set(['ExpiredToken', 'TokenRefreshRequired']);
const bodyBytesMax = 64 * 1024;

/** Like refusalOf(), but also reads the S3 error code and message in the body. The reason omits `secrets`. */
export async function readErrorResponse(response: Response, secrets: readonly string[] = []): Promise<ErrorResponse> {
  const body = await readBodyStart(response);
  const xml = parseXml(body);
  const code = findText(xml, 'Code')?.match(/^[\w.]{1,64}$/)?.[0] ?? '';
  const message =
    signatureCodes.test(code) || plainCodes.has(code) ? '' : redacted(findText(xml, 'Message') ?? '', secrets);
  const repeatsCode = code.toLowerCase().includes(message.replace(/[ .]/g, '').toLowerCase());
  const status = `the server returned ${response.status} ${code || response.statusText}`.trim();
  const byStatus = refusalOf(response, repeatsCode ? status : `${status}: "${message}"`);
  const refusal = busyCodes.test(code) ? { ...byStatus, isRetryable: true } : byStatus;
  return { refusal, code, isExpired: expiredCodes.has(code), body };
}

/** The messages of these errors may quote the credentials in any form. */
const signatureCodes = /Signature|Token|AccessKey|Authorization/;
/** The messages of these errors add nothing to their codes. */
const plainCodes = new Set(['NoSuchKey', 'NoSuchBucket', 'SlowDown', 'RequestTimeout']);
const messageCharactersMax = 500;
/** A shorter key, such as "test", would match ordinary words. */
const secretCharactersMin = 6;

/** Returns one line without credentials, URL queries or control characters. */
export function redacted(message: string, secrets: readonly string[] = []): string {
  return secrets
    .filter(({ length }) => length >= secretCharactersMin)
    .reduce((text, secret) => text.replaceAll(secret, '…'), message)
    .replace(/[\s\p{C}]+/gu, ' ')
    .replace(/(\?|(?:Credential|Signature|Token|AccessKeyId)(?:=|: ?|%3D)|Bearer )\S+/gi, '$1…')
    .replace(/arn:\S+|\bA[KS]IA\w+|[A-Za-z0-9+/=%]{40,}/g, (word) => (word.startsWith('arn:') ? word : '…'))
    .slice(0, messageCharactersMax);
}

/** Reads the start of an error's body into memory, so that the response can be cloned or dropped. */
export async function withBufferedBody(response: Response): Promise<Response> {
  const { status, statusText, headers } = response;
  const body = Buffer.from(await readBodyStart(response)).subarray(0, bodyBytesMax);
  return new Response(body.length > 0 ? body : null, { status, statusText, headers });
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
