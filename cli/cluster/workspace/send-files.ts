// Sending side of a file transfer. Offers the files with their digests, then sends everything the receiver lacks as a
// single stream.

import { createReadStream } from 'node:fs';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Channel } from './channel.ts';

export interface OfferedFile {
  /** Path relative to the root folder, with '/'. */
  readonly path: string;
  readonly bytes: number;
  /** The file's digest in hex. */
  readonly sha256: string;
}

/** The receiver's request for the remainder of a file. */
export interface RangeRequest {
  /** Index into the offered files. */
  readonly index: number;
  /** Number of bytes already received. */
  readonly from: number;
}

/** Totals of a transfer. */
export interface TransferTotals {
  readonly files: number;
  readonly bytes: number;
}

/** Called with the bytes sent so far and the total. */
export type Progress = (done: number, total: number) => void;

export interface FileToSend extends OfferedFile {
  /** Local path of the file. */
  readonly localPath: string;
}

export async function sendFiles<Reply extends TransferTotals>(
  channel: Channel,
  files: readonly FileToSend[],
  progress?: Progress,
): Promise<Reply> {
  for (const { path, bytes, sha256 } of files) await channel.send({ path, bytes, sha256 } satisfies OfferedFile);
  await channel.end();
  const requests = await channel.receiveAll<RangeRequest>();
  const ranges = requests.map(({ index, from }) => ({ file: files[index] as FileToSend, from }));
  const total = ranges.reduce((sum, { file, from }) => sum + file.bytes - from, 0);
  const send = async (): Promise<void> => {
    let done = 0;
    for (const { file, from } of ranges) {
      for await (const chunk of restOf(file, from)) {
        await channel.write(chunk);
        done += chunk.length;
        progress?.(done, total);
      }
    }
  };
  // Listen for the response while sending: a receiver with a full disk reports the error and stops reading.
  const response = channel.receive<Reply>();
  await Promise.race([send(), response]);
  return response;
}

/** Streams a file from offset `from`. Throws if the file has shrunk, which would misalign the rest of the stream. */
async function* restOf({ localPath, bytes }: FileToSend, from: number): AsyncGenerator<Buffer> {
  if (bytes === from) return;
  let left = bytes - from;
  for await (const chunk of createReadStream(localPath, { start: from, end: bytes - 1 }) as AsyncIterable<Buffer>) {
    left -= chunk.length;
    yield chunk;
  }
  if (left > 0) throw new ThawError('SourceNotFound', `${localPath} was truncated while being read; try again`);
}
