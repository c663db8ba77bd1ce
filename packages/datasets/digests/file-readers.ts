// Reads files in worker threads, or in the current thread if there are too few files to justify starting one.

import { once } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import type { Worker } from 'node:worker_threads';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { startThread } from '@thaw/common/system/start-thread.ts';
import { type ReadFiles, type ReadRequest, readFiles } from './file-stamps.ts';
import type { ReadReply } from './read-thread.ts';

export interface FileReaders {
  /** Reads the files in batches and passes each batch to `take` as it arrives. Throws SourceNotFound. */
  each(selection: FileSelection, take: (part: FileBatch) => void): Promise<void>;
  close(): Promise<void>;
}

export interface FileSelection {
  readonly length: number;
  readonly fileAt: (index: number) => string;
  /** Offset and length of the sample at an index; absent if samples are whole files. */
  readonly pieceAt?: ByteRangeAt | undefined;
  /** Whether to compute digests in addition to stamps. */
  readonly digests: boolean;
}

export type ByteRangeAt = (index: number) => readonly [start: number, bytes: number];

export interface FileBatch extends ReadFiles {
  /** Index of the batch's first file. */
  readonly start: number;
}

type Read = (request: ReadRequest) => Promise<ReadFiles>;

const threadsMax = 4;
/** Minimum number of files per worker thread. */
const threadFilesMin = 1000;
const filesPerBatch = 256;

/** Opens the readers. `files` is the maximum number of files that will be read. */
export function openReaders(files: number): FileReaders {
  const count = Math.min(threadsMax, Math.floor(files / threadFilesMin));
  const threads = Array.from({ length: count }, () => startThread(programFile('digests')));
  const lanes: readonly Read[] = count === 0 ? [readInline] : threads.map((thread) => readInThread(thread));
  return {
    async each({ length, fileAt, pieceAt, digests }, take) {
      let next = 0;
      const work = async (read: Read): Promise<void> => {
        while (next < length) {
          const start = next;
          next = Math.min(length, start + filesPerBatch);
          const files = Array.from({ length: next - start }, (_, i) => fileAt(start + i));
          const pieces = pieceAt && Float64Array.from(files.flatMap((_, i) => pieceAt(start + i)));
          take({ start, ...(await read({ files, pieces, digests })) });
        }
      };
      await Promise.all(lanes.map(work));
    },
    async close() {
      await Promise.all(threads.map((thread) => thread.terminate()));
    },
  };
}

/** Reads files in the current thread, after yielding to the event loop so that signals are handled. */
async function readInline(request: ReadRequest): Promise<ReadFiles> {
  await turn();
  return readFiles(request);
}

function readInThread(thread: Worker): Read {
  return async (request) => {
    thread.postMessage(request);
    const [reply] = (await once(thread, 'message')) as [ReadReply];
    if ('code' in reply) throw new ThawError(errorCodeOf(reply.code), reply.message);
    return reply;
  };
}
