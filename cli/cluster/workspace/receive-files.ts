// Receiving side of a file transfer. A file is renamed into place only after its digest is verified. Interrupted large
// files are resumed.

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { makeFolder, putInPlace, temporarySuffix, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import type { Channel } from './channel.ts';
import type { OfferedFile, Progress, RangeRequest, TransferTotals } from './send-files.ts';

export interface Receiver {
  readonly root: string;
  /** Folder for partially received large files, on the same file system. */
  readonly unfinished: string;
  /** Returns the local hex digest of each offered file, or null if the file must be sent. */
  readonly digests: (files: readonly OfferedFile[]) => Promise<readonly (string | null)[]>;
  readonly progress?: Progress | undefined;
}

/** Files up to this size are buffered in memory and written while the next ones arrive. */
const smallBytesMax = 1024 * 1024;
const writingMax = 16;

/**
 * Receives the files. The last offered file is renamed into place after all others. Throws StorageFailed and
 * BlobCorrupt.
 */
export async function receiveFiles(channel: Channel, receiver: Receiver): Promise<TransferTotals> {
  const offered = await channel.receiveAll<OfferedFile>();
  const requests = await missingRanges(offered, receiver);
  for (const request of requests) await channel.send(request);
  await channel.end();
  const lengthOf = ({ index, from }: RangeRequest): number => (offered[index] as OfferedFile).bytes - from;
  const total = requests.reduce((sum, request) => sum + lengthOf(request), 0);
  const readBytes = readerWithProgress(channel, total, receiver.progress);
  const writing = new Set<Promise<void>>();
  for (const request of requests) {
    const file = offered[request.index] as OfferedFile;
    const isLast = request === requests.at(-1);
    while (writing.size >= (isLast ? 1 : writingMax)) await Promise.race(writing);
    if (file.bytes > smallBytesMax) {
      await receiveLarge(file, request.from, { receiver, chunks: readBytes(lengthOf(request)) });
      continue;
    }
    const bytes = await buffer(readBytes(file.bytes));
    const written = receiveSmall(file, bytes, receiver).then(() => void writing.delete(written));
    written.catch(() => undefined); // the promise stays in the set, and the next race throws its error
    writing.add(written);
  }
  await Promise.all(writing);
  return { files: requests.length, bytes: total };
}

async function missingRanges(
  offered: readonly OfferedFile[],
  { root, unfinished, digests }: Receiver,
): Promise<RangeRequest[]> {
  for (const file of offered) pathBelow(root, file);
  const found = await digests(offered);
  const requests: RangeRequest[] = [];
  for (const [index, file] of offered.entries()) {
    if (found[index] === file.sha256) continue;
    const receivedBytes = file.bytes > smallBytesMax ? ((await fileSize(partialFilePath(unfinished, file))) ?? 0) : 0;
    requests.push({ index, from: receivedBytes > file.bytes ? 0 : receivedBytes });
  }
  return requests;
}

/** Returns the destination of an offered file. Throws ProtocolViolation if it is outside the root folder. */
function pathBelow(root: string, file: OfferedFile): string {
  const destination = path.resolve(root, file.path);
  if (destination.startsWith(path.resolve(root) + path.sep)) return destination;
  throw new ThawError('ProtocolViolation', `found the file ${JSON.stringify(file.path)}; expected one below ${root}`);
}

function partialFilePath(unfinished: string, { sha256 }: OfferedFile): string {
  if (/^[0-9a-f]{64}$/.test(sha256)) return path.join(unfinished, `${sha256}${temporarySuffix}`);
  throw new ThawError('ProtocolViolation', `found the digest ${JSON.stringify(sha256)}; expected SHA-256 in hex`);
}

function readerWithProgress(
  channel: Channel,
  total: number,
  progress?: Progress,
): (count: number) => AsyncGenerator<Buffer> {
  let done = 0;
  return async function* (count) {
    for await (const chunk of channel.bytes(count)) {
      done += chunk.length;
      progress?.(done, total);
      yield chunk;
    }
  };
}

async function receiveSmall(file: OfferedFile, bytes: Buffer, { root }: Receiver): Promise<void> {
  requireDigest(file, createHash('sha256').update(bytes).digest('hex'));
  await writeFileAtomic(pathBelow(root, file), bytes, `writing ${file.path}`);
}

async function receiveLarge(
  file: OfferedFile,
  from: number,
  { receiver, chunks }: { readonly receiver: Receiver; readonly chunks: AsyncIterable<Buffer> },
): Promise<void> {
  const part = partialFilePath(receiver.unfinished, file);
  const destination = pathBelow(receiver.root, file);
  try {
    await makeFolder(path.dirname(part));
    await makeFolder(path.dirname(destination));
    const hash = createHash('sha256');
    if (from > 0) for await (const chunk of createReadStream(part, { end: from - 1 })) hash.update(chunk as Buffer);
    const handle = await open(part, from > 0 ? 'r+' : 'w');
    try {
      let at = from;
      for await (const chunk of chunks) {
        hash.update(chunk);
        await handle.write(chunk, 0, chunk.length, at);
        at += chunk.length;
      }
      await handle.sync();
    } finally {
      await handle.close();
    }
    await requireDigestOf(file, hash.digest('hex'), part);
    await putInPlace(part, destination);
  } catch (thrown) {
    throw storageFailed(thrown, destination, `writing ${file.path}`);
  }
}

/** Verifies the digest of a received file. On a mismatch the file is deleted, because no part of it can be trusted. */
async function requireDigestOf(file: OfferedFile, found: string, part: string): Promise<void> {
  if (found !== file.sha256) await rm(part, { force: true });
  requireDigest(file, found);
}

function requireDigest({ path: name, sha256 }: OfferedFile, found: string): void {
  if (found === sha256) return;
  throw new ThawError('BlobCorrupt', `${name} changed during the transfer; rerun the command to send it again`);
}
