// Holds a request body while it arrives. A large video goes straight to a temporary file: the decoder needs a file
// anyway, and collecting the video in memory first would take twice its size.

import { appendFileSync, closeSync, mkdtempSync, openSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';

export interface BodyStore<Body> {
  /** Throws StorageFailed. */
  add(piece: Buffer): void;
  /** Returns the complete body. */
  take(): Body;
  /** Frees the body, complete or not. Call it once. */
  discard(): Promise<void>;
}

export function memoryStore(): BodyStore<Buffer> {
  const pieces: Buffer[] = [];
  return {
    add: (piece) => void pieces.push(piece),
    take: () => Buffer.concat(pieces.splice(0)),
    discard: async () => void pieces.splice(0),
  };
}

/** A smaller body stays in memory. */
export const spooledBytesMin = 2 ** 20;

/** Moves a large body to a file if `isSpooled` accepts its start. The body is then that file's path. */
export function spoolingStore(isSpooled: (start: Buffer) => boolean): BodyStore<Buffer | string> {
  const memory = memoryStore();
  let bytes = 0;
  let folder: string | undefined;
  let spool: { readonly file: string; readonly descriptor: number } | undefined;
  // The thread pool would cost more than these writes to the page cache.
  const write = (piece: Buffer): void => {
    try {
      folder ??= mkdtempSync(path.join(tmpdir(), 'thaw-serve-'));
      const file = path.join(folder, 'video');
      spool ??= { file, descriptor: openSync(file, 'w') };
      appendFileSync(spool.descriptor, piece);
    } catch (thrown) {
      throw storageFailed(thrown, folder ?? tmpdir(), 'receiving a video');
    }
  };
  return {
    add(piece) {
      if (spool) return write(piece);
      memory.add(piece);
      const wasSmall = bytes < spooledBytesMin;
      bytes += piece.length;
      if (!wasSmall || bytes < spooledBytesMin) return;
      const start = memory.take();
      if (isSpooled(start)) write(start);
      else memory.add(start);
    },
    take: () => spool?.file ?? memory.take(),
    async discard() {
      await memory.discard();
      if (spool) closeSync(spool.descriptor);
      // A folder that cannot be deleted must not fail the request.
      if (folder) await rm(folder, { recursive: true, force: true }).catch(() => undefined);
    },
  };
}
