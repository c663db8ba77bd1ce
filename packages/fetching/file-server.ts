// The common interface of web servers, S3 and the Hugging Face Hub. Limits and resuming are shared, in download.ts.

import type { Refusal } from '@thaw/common/network/refusal.ts';
import type { RequestRetryOptions } from '@thaw/common/network/request-retries.ts';

export interface FileServer {
  /** Name of the header that asks for a range only if the file still has this ETag. */
  readonly ifSame: 'if-range' | 'if-match';
  /** A note for the user about how requests are made; may be empty. */
  readonly remark: string;
  /** Absent if a request gets only a few tries. */
  readonly retryPolicy?: Pick<RequestRetryOptions, 'deadline' | 'timing'>;
  /** Sends a GET request. Returns the response, or the reason it was not sent. Errors of `fetch` propagate. */
  request(url: URL, headers: Readonly<Record<string, string>>, signal: AbortSignal): Promise<Response | Refusal>;
  /** A URL from which the file can be read for `seconds` without credentials. */
  readable(url: URL, seconds: number): Promise<URL>;
  /** Explains an error response. */
  refusal(response: Response): Promise<Refusal>;
}
