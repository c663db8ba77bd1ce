// A blob that is being downloaded into the cache. The file can be read while it grows, so a trainer can relay a blob
// before it has all of it. Only verified pieces are appended. Each reader holds at most one chunk in memory.

import { type FileHandle, mkdir, open, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { failStorage, storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { blobChunkBytes } from '@thaw/common/wire/client/blob-client.ts';

const writing = 'storing a blob';

export interface GrowingBlob {
  /** Bytes written so far. */
  readonly bytes: number;
  /** Adds a verified piece. Throws StorageFailed. */
  append(piece: Uint8Array): Promise<void>;
  /** Renames the complete blob to its final path, where it is verified before each use. Throws StorageFailed. */
  finish(): Promise<void>;
  /** Aborts the download: readers get an error, and the file is deleted. */
  abandon(reason: string): Promise<void>;
  /** Streams from `offset` to `totalBytes`, waiting for data to arrive. Throws if the blob is abandoned. */
  read(offset: number, totalBytes: number): AsyncGenerator<Buffer>;
}

export interface GrowingBlobPaths {
  /** The temporary path during the download; it is renamed to `file` at the end. */
  readonly part: string;
  readonly file: string;
}

/** Creates the temporary file of a download. Throws StorageFailed. */
export async function growingBlob(paths: GrowingBlobPaths): Promise<GrowingBlob> {
  try {
    await mkdir(path.dirname(paths.part), { recursive: true });
    return new GrowingFile(paths, await open(paths.part, 'wx+'));
  } catch (thrown) {
    throw storageFailed(thrown, paths.part, writing);
  }
}

class GrowingFile implements GrowingBlob {
  readonly #paths: GrowingBlobPaths;
  readonly #handle: FileHandle;
  #bytes = 0;
  #abandoned: string | null = null;
  #isClosed = false;
  #readers = 0;
  #waiting: (() => void)[] = [];

  constructor(paths: GrowingBlobPaths, handle: FileHandle) {
    this.#paths = paths;
    this.#handle = handle;
  }

  get bytes(): number {
    return this.#bytes;
  }

  async append(piece: Uint8Array): Promise<void> {
    await writeAll(this.#handle, piece, this.#bytes).catch(failStorage(this.#paths.part, writing));
    this.#bytes += piece.length;
    this.#wake();
  }

  async finish(): Promise<void> {
    const { part, file } = this.#paths;
    await rename(part, file).catch(failStorage(file, writing));
    await this.#close();
  }

  async abandon(reason: string): Promise<void> {
    this.#abandoned = reason;
    this.#wake();
    await this.#close();
    await rm(this.#paths.part, { force: true }).catch(() => undefined);
  }

  async *read(offset: number, totalBytes: number): AsyncGenerator<Buffer> {
    this.#readers += 1;
    try {
      for (let at = offset; at < totalBytes; ) {
        while (at >= this.#bytes) await this.#grown();
        const length = Math.min(blobChunkBytes, this.#bytes - at);
        const { buffer, bytesRead } = await this.#handle.read(Buffer.allocUnsafe(length), 0, length, at);
        if (bytesRead === 0) throw new ThawError('BlobCorrupt', `${this.#paths.part} was truncated at ${at} bytes`);
        yield buffer.subarray(0, bytesRead);
        at += bytesRead;
      }
    } finally {
      this.#readers -= 1;
      if (this.#isClosed) await this.#close();
    }
  }

  #grown(): Promise<void> {
    if (this.#abandoned !== null) throw new ThawError('BlobNotFound', this.#abandoned);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  /** The last reader closes the file. */
  async #close(): Promise<void> {
    this.#isClosed = true;
    if (this.#readers === 0) await this.#handle.close();
  }
}

async function writeAll(handle: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let at = 0; at < bytes.length; ) {
    at += (await handle.write(bytes, at, bytes.length - at, position + at)).bytesWritten;
  }
}
