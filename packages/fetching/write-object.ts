// Writes and deletes objects in a bucket, with retries. An object appears whole or not at all.

import { type BucketObject, hasOutputMark, uploadPartBytes, type WriteOptions } from './bucket.ts';
import { streamRemote, withRemoteRetries } from './read-remote.ts';
import { type BucketRoot, keyOfPath } from './remote-root.ts';

export type Chunks = Iterable<Uint8Array | string> | AsyncIterable<Uint8Array | string>;

/**
 * A large body is uploaded in parts, of which one is in memory. `what` begins the error messages, such as the job's field.
 * Throws StorageFailed or BucketUnavailable.
 */
export function writeObject(
  root: BucketRoot,
  path: string,
  body: Uint8Array | Chunks,
  what: string,
  options: WriteOptions = {},
): Promise<void> {
  return root.bucket.write(objectAt(root, path, what), partsOf(body instanceof Uint8Array ? [body] : body), options);
}

/** Deletes an object, if it exists, without waiting for the end of an outage. Throws StorageFailed. */
export function deleteObject(root: BucketRoot, path: string, what: string): Promise<void> {
  return root.bucket.delete(objectAt(root, path, what));
}

/** Whether an existing object, which must not be empty, was written with `isMarked`. Throws SourceNotFound. */
export function isMarkedObject(root: BucketRoot, path: string, what: string): Promise<boolean> {
  const file = root.fileAt(path);
  return withRemoteRetries(file, what, async () => {
    let isMarked = false;
    const inspect = ({ headers }: Response): void => {
      isMarked = hasOutputMark(headers);
    };
    for await (const _ of streamRemote(file, what, { offset: 0, bytes: 1 }, inspect));
    return isMarked;
  });
}

function objectAt(root: BucketRoot, path: string, what: string): BucketObject {
  const { url, shown } = root.fileAt(path);
  return { key: root.prefix + keyOfPath(path), url, shown, what };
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
