// Lists, writes and deletes the objects of an S3 bucket.

import { hash } from 'node:crypto';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { RetriesExhausted, requestRetries, ServerBusy } from '@thaw/common/network/request-retries.ts';
import { findElement, findElements, findText, parseXml, type XmlElement } from '@thaw/common/text/xml.ts';
import {
  type Bucket,
  type BucketObject,
  type KeyPage,
  type KeyRequest,
  outputMark,
  requestSeconds,
  uploadPartBytes,
  type WriteOptions,
} from './bucket.ts';
import { percentEncoded } from './percent-encoding.ts';
import { readRemote } from './read-remote.ts';
import type { S3Bucket, S3Server, WriteMethod } from './s3-server.ts';

export function withS3Objects(bucket: S3Bucket): Bucket {
  return {
    ...bucket,
    canStartAfter: true,
    list: (request) => listKeys(bucket, request),
    write: (target, parts, options) => upload(bucket.server, target, parts, options),
    delete: async (target) => void (await sendRequest(bucket.server, target, { method: 'DELETE' })),
  };
}

/** Maximum response size, enough for a page of 1000 long keys. */
const pageBytesMax = 8 * 1024 * 1024;
const archiveClasses = new Set(['GLACIER', 'DEEP_ARCHIVE']);

async function listKeys(bucket: S3Bucket, request: KeyRequest): Promise<KeyPage> {
  const { what, shown, prefix, isFlat, after, token, keysMax } = request;
  const parameters = {
    'list-type': '2',
    'encoding-type': 'url',
    prefix,
    ...(isFlat && { delimiter: '/' }),
    ...(keysMax && { 'max-keys': String(keysMax) }),
    ...(token ? { 'continuation-token': token } : after && { 'start-after': after }),
  };
  const url = new URL(bucket.url);
  // Encoded exactly as the signature has it.
  url.search = Object.entries(parameters)
    .map(([name, value]) => `${name}=${percentEncoded(value)}`)
    .join('&');
  const refuse = (found: string): never => {
    throw new ThawError('SourceNotFound', `${what}: ${shown} cannot be listed: ${found}`);
  };
  const limits = { bytesMax: pageBytesMax, isOptional: keysMax !== undefined };
  const xml = (await readRemote({ server: bucket.server, url, shown }, what, limits)).bytes.toString();
  const page =
    findElement(parseXml(xml), 'ListBucketResult') ?? refuse("the server's response is not an S3 object listing");
  // Some servers ignore `encoding-type`, and then omit it from the response.
  const isEncoded = childOf(page, 'EncodingType')?.text === 'url';
  const keyIn = (parent: XmlElement, tag: string): string => {
    const key = isEncoded ? textOf(parent, tag) : untrimmedText(parent, tag);
    return isEncoded ? (urlDecoded(key) ?? refuse(`the key "${key}" is not URL-encoded`)) : key;
  };
  const isTruncated = childOf(page, 'IsTruncated')?.text === 'true';
  const next = childOf(page, 'NextContinuationToken')?.text;
  return {
    objects: findElements(page, 'Contents').map((object) => ({
      key: keyIn(object, 'Key'),
      bytes: Number(textOf(object, 'Size')),
      etag: textOf(object, 'ETag'),
      ...(archiveClasses.has(textOf(object, 'StorageClass')) && { isInArchive: true as const }),
    })),
    prefixes: findElements(page, 'CommonPrefixes').map((one) => keyIn(one, 'Prefix')),
    token: isTruncated ? next || refuse('a truncated page has no continuation token') : undefined,
  };
}

function childOf({ children }: XmlElement, wanted: string): XmlElement | undefined {
  return children.find(({ tag }) => tag === wanted);
}

function textOf(parent: XmlElement, tag: string): string {
  return findText(parent, tag) ?? '';
}

/** A key may start or end with spaces. */
function untrimmedText(parent: XmlElement, tag: string): string {
  const { text = '', innerXml = '' } = childOf(parent, tag) ?? {};
  return innerXml.replace(innerXml.trim(), () => text);
}

function urlDecoded(key: string): string | null {
  try {
    return decodeURIComponent(key.replaceAll('+', ' '));
  } catch {
    return null;
  }
}

async function upload(
  server: S3Server,
  target: BucketObject,
  parts: AsyncIterable<Uint8Array>,
  options: WriteOptions,
): Promise<void> {
  const { hasChecksum = false, isMarked = false } = options;
  const send = (request: ObjectRequest) => sendRequest(server, target, { ...request, hasChecksum });
  const uploaded: string[] = [];
  let upload: string | undefined;
  try {
    for await (const part of parts) {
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
    const list = Buffer.from(`<CompleteMultipartUpload>${uploaded.join('')}</CompleteMultipartUpload>`);
    await send({ method: 'POST', query: upload, body: list });
  } catch (thrown) {
    if (upload !== undefined) await send({ method: 'DELETE', query: upload }).catch(() => undefined);
    throw thrown;
  }
}

interface ObjectRequest extends WriteOptions {
  readonly method: WriteMethod;
  readonly query?: string | undefined;
  readonly body?: Uint8Array;
}

async function sendRequest(
  server: S3Server,
  { what, shown, ...target }: BucketObject,
  { method, query = '', body, hasChecksum, isMarked }: ObjectRequest,
) {
  const url = new URL(target.url);
  url.search = query;
  const isDeletion = method === 'DELETE';
  const permissions = isDeletion ? 's3:DeleteObject' : 's3:PutObject, and kms:GenerateDataKey for an encrypted bucket';
  const failed = (reason: string) =>
    new ThawError('StorageFailed', `${what}: ${shown} cannot be ${isDeletion ? 'deleted' : 'written'}: ${reason}`);
  const seconds = requestSeconds(body?.length);
  const headers: Record<string, string> = {
    ...(hasChecksum && body && method === 'PUT' && { 'content-md5': hash('md5', body, 'base64') }),
    ...(isMarked && { [`x-amz-meta-${outputMark}`]: '1' }),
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
