// Writes and deletes objects in a bucket, with retries. An object appears whole or not at all.

import { hash } from 'node:crypto';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { RetriesExhausted, requestRetries, ServerBusy } from '@thaw/common/network/request-retries.ts';
import { findText, parseXml } from '@thaw/common/text/xml.ts';
import type { BucketRoot } from './remote-root.ts';
import type { WriteMethod } from './s3-server.ts';
import { percentEncoded } from './source-url.ts';

const requestSeconds = 60;
/** A request gets more time for its body, as if it were sent at this rate. */
const bytesPerSecondMin = 50_000;
/** With S3's limit of 10,000 parts, an object can have 160 GB. Some servers require parts of equal size. */
export const uploadPartBytes = 16 * 2 ** 20;

export type Chunks = Iterable<Uint8Array | string> | AsyncIterable<Uint8Array | string>;

/** The metadata of an output. An object that a user uploads in its place lacks it. */
export const outputMark = 'x-amz-meta-thaw-output';

interface WriteOptions {
  /**
   * Whether to send Content-MD5, which a bucket with Object Lock requires. The test of a feature bucket omits it, because
   * trainers stream their uploads without it.
   */
  readonly hasChecksum?: boolean;
  /** Whether to add `outputMark` to the object's metadata. */
  readonly isMarked?: boolean;
}

/**
 * A large body becomes a multipart upload, of which one part is in memory. `what` begins the error messages, such as the
 * job's field. Throws StorageFailed or BucketUnavailable.
 */
export async function writeObject(
  root: BucketRoot,
  path: string,
  body: Uint8Array | Chunks,
  what: string,
  { hasChecksum = false, isMarked = false }: WriteOptions = {},
): Promise<void> {
  const send = (request: ObjectRequest) => sendRequest(root, path, { ...request, hasChecksum }, what);
  const uploaded: string[] = [];
  let upload: string | undefined;
  try {
    for await (const part of partsOf(body instanceof Uint8Array ? [body] : body)) {
      if (upload === undefined && part.length < uploadPartBytes)
        return void (await send({ method: 'PUT', body: part, isMarked }));
      if (part.length === 0) break;
      if (upload === undefined) {
        const { text } = await send({ method: 'POST', query: 'uploads=', isMarked });
        upload = `uploadId=${percentEncoded(findText(parseXml(text), 'UploadId') ?? '')}`;
      }
      const number = uploaded.length + 1;
      const { etag } = await send({ method: 'PUT', query: `partNumber=${number}&${upload}`, body: part });
      uploaded.push(`<Part><PartNumber>${number}</PartNumber><ETag>${etag}</ETag></Part>`);
    }
    const parts = Buffer.from(`<CompleteMultipartUpload>${uploaded.join('')}</CompleteMultipartUpload>`);
    await send({ method: 'POST', query: upload, body: parts });
  } catch (thrown) {
    if (upload !== undefined) await send({ method: 'DELETE', query: upload }).catch(() => undefined);
    throw thrown;
  }
}

/** Deletes an object, if it exists, without waiting for the end of an outage. Throws StorageFailed. */
export async function deleteObject(root: BucketRoot, path: string, what: string): Promise<void> {
  await sendRequest(root, path, { method: 'DELETE' }, what);
}

/** Yields full parts, and then the rest, which may be empty. */
async function* partsOf(chunks: Chunks): AsyncGenerator<Uint8Array> {
  let [collected, bytes]: [Uint8Array[], number] = [[], 0];
  for await (const chunk of chunks) {
    collected.push(typeof chunk === 'string' ? Buffer.from(chunk) : chunk);
    for (bytes += Buffer.byteLength(chunk); bytes >= uploadPartBytes; bytes -= uploadPartBytes) {
      const all = Buffer.concat(collected);
      collected = [all.subarray(uploadPartBytes)];
      yield all.subarray(0, uploadPartBytes);
    }
  }
  yield Buffer.concat(collected);
}

interface ObjectRequest extends WriteOptions {
  readonly method: WriteMethod;
  readonly query?: string | undefined;
  readonly body?: Uint8Array;
}

async function sendRequest(
  root: BucketRoot,
  path: string,
  { method, query = '', body, hasChecksum, isMarked }: ObjectRequest,
  what: string,
) {
  const { server } = root.bucket;
  const { url, shown } = root.fileAt(path);
  url.search = query;
  const isDeletion = method === 'DELETE';
  const permissions = isDeletion ? 's3:DeleteObject' : 's3:PutObject, and kms:GenerateDataKey for an encrypted bucket';
  const failed = (reason: string) =>
    new ThawError('StorageFailed', `${what}: ${shown} cannot be ${isDeletion ? 'deleted' : 'written'}: ${reason}`);
  const seconds = requestSeconds + Math.floor((body?.length ?? 0) / bytesPerSecondMin);
  const headers: Record<string, string> = {
    ...(hasChecksum && body && method === 'PUT' && { 'content-md5': hash('md5', body, 'base64') }),
    ...(isMarked && { [outputMark]: '1' }),
  };
  const attempt = async () => {
    const response = await fetchExternal(await server.writable(url, seconds, method, headers), {
      method,
      headers,
      body: body ?? null,
      redirect: 'manual',
      signal: AbortSignal.timeout(1000 * seconds),
    });
    if (!response.ok && !(isDeletion && response.status === 404)) {
      const refusal = await server.refusal(response, permissions);
      throw refusal.isRetryable ? new ServerBusy(refusal) : failed(refusal.reason);
    }
    const text = await response.text();
    // Completing an upload can fail after the status 200 has been sent.
    if (method === 'POST' && text.includes('<Error>'))
      throw new Error(findText(parseXml(text), 'Code') ?? 'no error code');
    return { text, etag: response.headers.get('etag') };
  };
  const policy = { ...server.retryPolicy, ...(isDeletion && { deadline: undefined }), shown };
  return retry(attempt, requestRetries(policy)).catch((thrown: unknown) => {
    throw thrown instanceof RetriesExhausted ? failed(thrown.message) : thrown;
  });
}
