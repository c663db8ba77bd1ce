// Writes an object to a bucket in one request, with retries.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { readErrorResponse } from '@thaw/common/network/refusal.ts';
import { RetriesExhausted, retryRequest, ServerBusy } from '@thaw/common/network/retry-request.ts';
import type { BucketRoot } from './remote-root.ts';

const requestSeconds = 60;

/** `what` begins the error messages, such as the job's field. Throws StorageFailed or BucketUnavailable. */
export async function writeObject(root: BucketRoot, path: string, body: Uint8Array, what: string): Promise<void> {
  const { server } = root.bucket;
  const { url, shown } = root.fileAt(path);
  const notWritten = (reason: string) =>
    new ThawError('StorageFailed', `${what}: ${shown} cannot be written: ${reason}`);
  const attempt = async (): Promise<void> => {
    const response = await fetchExternal(await server.writable(url, requestSeconds), {
      method: 'PUT',
      body,
      redirect: 'manual',
      signal: AbortSignal.timeout(1000 * requestSeconds),
    });
    if (response.ok) return response.body?.cancel();
    const { refusal } = await readErrorResponse(response);
    if (refusal.isRetryable) throw new ServerBusy(refusal);
    throw notWritten(`${refusal.reason}; grant s3:PutObject, and kms:GenerateDataKey for an encrypted bucket`);
  };
  await retryRequest(attempt, { ...server.retryPolicy, shown }).catch((thrown: unknown) => {
    throw thrown instanceof RetriesExhausted ? notWritten(thrown.message) : thrown;
  });
}
