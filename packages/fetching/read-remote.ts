// Reads a file from a web server or bucket: into memory with retries, or as a stream.

import { etagsOf } from '@thaw/common/data/etag-stamp.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { RetriesExhausted, requestRetries, ServerBusy } from '@thaw/common/network/request-retries.ts';
import { extentOf, streamRange, type WantedRange } from '@thaw/common/network/stream-range.ts';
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
  /** True if the job can do without the file, so that an outage is not waited for. */
  readonly isOptional?: boolean;
}

export interface FilePart {
  /** The part's first byte. */
  readonly offset: number;
  readonly bytes: number;
}

export interface ReadBytes {
  readonly bytes: Buffer;
  readonly etag: string | null;
  /** All tags of the file's version. */
  readonly etags: readonly string[];
  /** Length of the whole file, where a part was read. */
  readonly fileBytes?: number;
}

/**
 * Reads a file, or a part of it. `what` begins the error messages, such as the job's field. Throws SourceNotFound or
 * BucketUnavailable.
 */
export function readRemote(file: RemoteFile, what: string, options: ReadOptions): Promise<ReadBytes> {
  return withRemoteRetries(file, what, () => readOnce(file, what, options), options);
}

/** Repeats `attempt` as the file's server requires. Throws as readRemote() does. */
export async function withRemoteRetries<T>(
  file: RemoteFile,
  what: string,
  attempt: () => Promise<T>,
  { fetching, isOptional }: Pick<ReadOptions, 'fetching' | 'isOptional'> = {},
): Promise<T> {
  const policy = {
    ...file.server.retryPolicy,
    ...(isOptional && { deadline: undefined }),
    shown: file.shown,
    fetching,
  };
  try {
    return await retry(attempt, requestRetries(policy));
  } catch (thrown) {
    throw thrown instanceof RetriesExhausted ? notRead(file, what, thrown.message) : thrown;
  }
}

async function readOnce(file: RemoteFile, what: string, { bytesMax, part }: ReadOptions): Promise<ReadBytes> {
  let facts: Omit<ReadBytes, 'bytes'> = { etag: null, etags: [] };
  const requireSmall = (bytes: number): void => {
    if (bytes > bytesMax) throw notRead(file, what, `it has more than ${bytesMax} bytes`);
  };
  const inspect = (response: Response): void => {
    const { start, fileBytes } = extentOf(response);
    facts = { etag: response.headers.get('etag'), etags: etagsOf(response.headers) };
    if (!part) requireSmall(fileBytes ?? 0);
    else if (response.status === 206 && start === part.offset && fileBytes !== undefined)
      facts = { ...facts, fileBytes };
    else throw notRead(file, what, 'the server does not support range requests');
  };
  const chunks: Uint8Array[] = [];
  let read = 0;
  for await (const chunk of streamRemote(file, what, part ?? { offset: 0 }, inspect)) {
    chunks.push(chunk);
    read += chunk.length;
    requireSmall(read);
  }
  return { bytes: Buffer.concat(chunks), ...facts };
}

/** Streams a range without retries. A permanent error is a ThawError. `inspect` may reject the response by throwing. */
export function streamRemote(
  file: RemoteFile,
  what: string,
  range: WantedRange,
  inspect: (response: Response) => void,
): AsyncIterable<Uint8Array> {
  return streamRange(async (headers, signal) => {
    const response = await file.server.request(file.url, headers, signal);
    if (!(response instanceof Response)) throw notRead(file, what, response.reason);
    if (!response.ok) {
      const refusal = await file.server.refusal(response);
      throw refusal.isRetryable ? new ServerBusy(refusal) : notRead(file, what, refusal.reason, response.status);
    }
    inspect(response);
    return response;
  }, range);
}

function notRead({ shown }: RemoteFile, what: string, reason: string, status?: number): ThawError {
  return new ThawError('SourceNotFound', `${what}: ${shown} cannot be read: ${reason}`, { data: { status } });
}
