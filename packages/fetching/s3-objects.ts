// Lists, writes and deletes the objects of an S3 bucket with the AWS SDK.

import { hash } from 'node:crypto';
import type { CompletedPart, ListObjectsV2Output, S3Client } from '@aws-sdk/client-s3';
import { ServerBusy } from '@thaw/common/network/request-retries.ts';
import {
  type Bucket,
  type BucketObject,
  type KeyPage,
  type KeyRequest,
  outputMark,
  requestSeconds,
  type Subject,
  uploadPartBytes,
  type WriteOptions,
} from './bucket.ts';
import { openClient, placeholderBucket, type UnsignedRequest } from './s3-sdk.ts';
import type { S3Bucket } from './s3-server.ts';
import { type Access, accessFailed, renewed, withBucketRetries } from './sdk-requests.ts';

type Command<T> = (client: S3Client, sdk: typeof import('@aws-sdk/client-s3')) => Promise<T>;
type Call = <T>(subject: Subject, access: Access, command: Command<T>, isOptional?: boolean) => Promise<T>;

/** A response that a retry would not change. */
class Refused extends Error {
  readonly status: number | undefined;

  constructor(reason: string, status?: number) {
    super(reason);
    this.status = status;
  }
}

export function withS3Objects(bucket: S3Bucket): Bucket {
  const client = renewed(() => openClient((request) => send(bucket, request)));
  const call: Call = (subject, access, command, isOptional = access === 'deleted') =>
    withBucketRetries({ ...subject, access, isOptional, retryPolicy: bucket.server.retryPolicy }, async () =>
      command(await client(), await import('@aws-sdk/client-s3')).catch((thrown: unknown) => {
        throw thrown instanceof Refused ? accessFailed(subject, access, thrown.message, thrown.status) : thrown;
      }),
    );
  return {
    ...bucket,
    canStartAfter: true,
    list: (request) => listKeys(call, request),
    write: (target, parts, options) => upload(call, target, parts, options),
    async delete(target) {
      const object = { Bucket: placeholderBucket, Key: target.key };
      await call(target, 'deleted', (s3, sdk) => s3.send(new sdk.DeleteObjectCommand(object)));
    },
  };
}

const writePermissions = 's3:PutObject, and kms:GenerateDataKey for an encrypted bucket';
const permissionsOf: Readonly<Record<string, string>> = {
  PUT: writePermissions,
  POST: writePermissions,
  DELETE: 's3:DeleteObject',
};

async function send({ url, server }: S3Bucket, { target, headers, ...content }: UnsignedRequest): Promise<Response> {
  const { method, body } = content;
  const limit = AbortSignal.timeout(1000 * requestSeconds(body?.length));
  const response = await server.request(new URL(url.href + target), headers, limit, content);
  if (method === 'DELETE' && response.status === 404) return new Response();
  if (!response.ok) {
    const refusal = await server.refusal(response, permissionsOf[method]);
    throw refusal.isRetryable ? new ServerBusy(refusal) : new Refused(refusal.reason, response.status);
  }
  // The SDK would read a login page as an empty listing.
  if (method === 'GET' && !(await response.clone().text()).includes('<ListBucketResult'))
    throw new Refused("the server's response is not an S3 object listing");
  return response;
}

function listKeys(call: Call, request: KeyRequest): Promise<KeyPage> {
  const { prefix, isFlat, after, token, keysMax } = request;
  const input = {
    Bucket: placeholderBucket,
    EncodingType: 'url' as const,
    Prefix: prefix,
    ...(isFlat && { Delimiter: '/' }),
    ...(keysMax && { MaxKeys: keysMax }),
    ...(token ? { ContinuationToken: token } : after && { StartAfter: after }),
  };
  const list: Command<KeyPage> = async (s3, sdk) => pageOf(await s3.send(new sdk.ListObjectsV2Command(input)));
  return call(request, 'listed', list, keysMax !== undefined);
}

function pageOf(page: ListObjectsV2Output): KeyPage {
  const { Contents = [], CommonPrefixes = [], EncodingType, IsTruncated, NextContinuationToken } = page;
  if (IsTruncated && !NextContinuationToken) throw new Refused('a truncated page has no continuation token');
  // Some servers ignore `encoding-type`, and then omit it from the response.
  const decoded = (key = ''): string => (EncodingType === 'url' ? urlDecoded(key) : key);
  return {
    objects: Contents.map(({ Key, Size = 0, ETag = '', StorageClass }) => ({
      key: decoded(Key),
      bytes: Size,
      etag: ETag,
      ...((StorageClass === 'GLACIER' || StorageClass === 'DEEP_ARCHIVE') && { isInArchive: true as const }),
    })),
    prefixes: CommonPrefixes.map(({ Prefix }) => decoded(Prefix)),
    token: IsTruncated ? NextContinuationToken : undefined,
  };
}

function urlDecoded(key: string): string {
  try {
    return decodeURIComponent(key.replaceAll('+', ' '));
  } catch {
    throw new Refused(`the key "${key}" is not URL-encoded`);
  }
}

async function upload(call: Call, target: BucketObject, parts: AsyncIterable<Uint8Array>, options: WriteOptions) {
  const object = { Bucket: placeholderBucket, Key: target.key };
  const marked = { ...object, ...(options.isMarked && { Metadata: { [outputMark]: '1' } }) };
  const contentOf = (Body: Uint8Array) => ({
    Body,
    ...(options.hasChecksum && { ContentMD5: hash('md5', Body, 'base64') }),
  });
  const write = <T>(command: Command<T>) => call(target, 'written', command);
  const Parts: CompletedPart[] = [];
  let UploadId: string | undefined;
  try {
    for await (const part of parts) {
      if (UploadId === undefined && part.length < uploadPartBytes)
        return void (await write((s3, sdk) => s3.send(new sdk.PutObjectCommand({ ...marked, ...contentOf(part) }))));
      if (part.length === 0) break;
      UploadId ??= (await write((s3, sdk) => s3.send(new sdk.CreateMultipartUploadCommand(marked)))).UploadId ?? '';
      const input = { ...object, UploadId, PartNumber: Parts.length + 1, ...contentOf(part) };
      const { ETag } = await write((s3, sdk) => s3.send(new sdk.UploadPartCommand(input)));
      Parts.push({ PartNumber: input.PartNumber, ETag });
    }
    const whole = { ...object, UploadId, MultipartUpload: { Parts } };
    await write((s3, sdk) => s3.send(new sdk.CompleteMultipartUploadCommand(whole)));
  } catch (thrown) {
    const abort: Command<unknown> = (s3, sdk) => s3.send(new sdk.AbortMultipartUploadCommand({ ...object, UploadId }));
    if (UploadId !== undefined) await call(target, 'deleted', abort).catch(() => undefined);
    throw thrown;
  }
}
