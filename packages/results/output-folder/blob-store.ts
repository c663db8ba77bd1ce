// Content-addressed blob store with one file per blob. A blob is hashed while it is written to a temporary file, then
// fsynced, read back and renamed. Each process verifies a blob before first serving it, and removes and reports a
// truncated or modified file.

import { createHash } from 'node:crypto';
import { createReadStream, rmSync } from 'node:fs';
import { mkdir, open, readdir, readFile, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { type Digest, digestOf, fileNameOf } from '@thaw/common/data/digest.ts';
import { digestOfFile } from '@thaw/common/data/digest-of-file.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { failStorage, storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { putInPlace, temporaryName, temporarySuffix } from '@thaw/common/system/write-file.ts';

export interface BlobStore {
  put(bytes: Uint8Array | string): Promise<Digest>;
  /** Stores a blob without holding all of it in memory. */
  putPieces(pieces: Iterable<Uint8Array>): Promise<Digest>;
  /** Registers a blob with a known digest, to be stored lazily on first use. */
  offer(digest: string, pieces: () => Iterable<Uint8Array>): void;
  /** Stores the chunks that `produce` appends. If it throws, nothing is stored. */
  write(produce: (append: (chunk: Uint8Array) => Promise<void>) => Promise<void>): Promise<StoredBlob>;
  /** Marks a blob as stored again without an upload. Returns false if the blob is missing and must be uploaded. */
  keep(digest: string): Promise<boolean>;
  /** Whether the blob is offered, or stored and intact. */
  has(digest: string): Promise<boolean>;
  /** Length in bytes of a verified blob. Throws BlobNotFound or BlobCorrupt. */
  verify(digest: string): Promise<number>;
  read(digest: string): Promise<Uint8Array>;
  /** The file of a verified blob, for reading parts of it. Throws BlobNotFound or BlobCorrupt. */
  file(digest: string): Promise<string>;
  /** Streams a blob's bytes from `offset` on, in chunks. Verify the blob first. */
  stream(digest: string, offset: number): AsyncIterable<Buffer>;
  /**
   * Returns a function that removes an obsolete blob, unless the blob has been stored again in the meantime. Identical
   * training states have the same digest, so a later writer may still need the blob.
   */
  remover(digest: string): () => Promise<void>;
  /** Removes every blob but these. */
  removeOthers(kept: ReadonlySet<string>): Promise<void>;
}

export interface StoredBlob {
  readonly digest: Digest;
  readonly bytes: number;
}

const streamChunkBytes = 512 * 1024;

const digestForm = /^sha256:[0-9a-f]{64}$/;

export function diskBlobStore(directory: string): BlobStore {
  const verified = new Map<string, number>();
  const writeCounts = new Map<string, number>();
  const storing = (digest: string): void => void writeCounts.set(digest, (writeCounts.get(digest) ?? 0) + 1);
  const fileOf = (digest: string): string => {
    if (!digestForm.test(digest)) {
      throw new ThawError('BlobNotFound', `found "${digest.slice(0, 100)}"; expected sha256: and 64 hex digits`);
    }
    return path.join(directory, fileNameOf(digest));
  };

  const verify = async (digest: string): Promise<number> => {
    if (!verified.has(digest)) await offers.fulfil(digest);
    const known = verified.get(digest);
    if (known !== undefined) return known;
    const file = fileOf(digest);
    const { found, bytes } = await digestOfFile(file).catch((thrown: unknown) => {
      throw readFailure(thrown, digest, file);
    });
    if (found !== digest) {
      await rm(file, { force: true });
      throw new ThawError('BlobCorrupt', `${file} has digest ${found}, and was removed; expected ${digest}`);
    }
    verified.set(digest, bytes);
    return bytes;
  };

  const write: BlobStore['write'] = async (produce) => {
    const temporary = temporaryName(path.join(directory, 'incoming'));
    const handle = await mkdir(directory, { recursive: true })
      .then(() => open(temporary, 'wx'))
      .catch(failStorage(directory, 'storing a blob'));
    const failed = failStorage(temporary, 'storing a blob');
    const hash = createHash('sha256');
    try {
      await produce(async (chunk) => {
        hash.update(chunk);
        await handle.writeFile(chunk).catch(failed);
      });
      await handle.sync().catch(failed);
      await handle.close().catch(failed);
      const digest: Digest = `sha256:${hash.digest('hex')}`;
      const { found, bytes } = await digestOfFile(temporary).catch(failed);
      if (found !== digest) {
        throw new ThawError('BlobCorrupt', `${temporary} reads back with digest ${found}; expected ${digest}`);
      }
      storing(digest);
      await putInPlace(temporary, fileOf(digest)).catch(failed);
      verified.set(digest, bytes);
      return { digest, bytes };
    } catch (thrown) {
      await handle.close().catch(() => undefined);
      await rm(temporary, { force: true }).catch(() => undefined);
      throw thrown;
    }
  };

  const putPieces: BlobStore['putPieces'] = async (pieces) => {
    const { digest } = await write(async (append) => {
      for (const piece of pieces) await append(piece);
    });
    return digest;
  };
  const isIntact = (digest: string): Promise<boolean> => verify(digest).then(() => true, () => false); // biome-ignore format: one question
  const offers = blobOffers(putPieces);

  return {
    write,
    verify,
    async file(digest) {
      await verify(digest);
      await stat(fileOf(digest)).catch((thrown: unknown) => {
        throw readFailure(thrown, digest, fileOf(digest));
      });
      return fileOf(digest);
    },
    putPieces,
    offer: offers.add,
    has: async (digest) => offers.has(digest) || isIntact(digest),
    keep(digest) {
      storing(digest);
      return isIntact(digest);
    },
    async put(bytes) {
      const content = typeof bytes === 'string' ? Buffer.from(bytes) : bytes;
      const digest = digestOf(content);
      storing(digest);
      if ((await fileSize(fileOf(digest))) === content.length) return digest;
      return putPieces([content]);
    },
    async read(digest) {
      await verify(digest);
      const buffer = await readFile(fileOf(digest)).catch((thrown: unknown) => {
        throw readFailure(thrown, digest, fileOf(digest));
      });
      // This has to be a plain view: Buffer's own slice() shares memory where Uint8Array's copies.
      return viewBytes(buffer);
    },
    stream: (digest, offset) =>
      createReadStream(fileOf(digest), { start: offset, highWaterMark: streamChunkBytes }) as AsyncIterable<Buffer>,
    remover(digest) {
      const before = writeCounts.get(digest);
      return async () => {
        if (writeCounts.get(digest) !== before) return;
        verified.delete(digest);
        // rmSync blocks the process, so no write of this blob can start between the check and the removal.
        rmSync(fileOf(digest), { force: true });
      };
    },
    async removeOthers(kept) {
      const names = new Set([...kept].map(fileNameOf));
      for (const name of await readdir(directory).catch(() => [])) {
        // A file that is being written belongs to its writer.
        if (!names.has(name) && !name.endsWith(temporarySuffix)) await rm(path.join(directory, name), { force: true });
      }
      for (const digest of verified.keys()) if (!kept.has(digest)) verified.delete(digest);
    },
  };
}

/** Tracks lazily stored blobs. Concurrent requests share one write, and the next request retries a failed write. */
function blobOffers(put: BlobStore['putPieces']) {
  const offered = new Map<
    string,
    { readonly pieces: () => Iterable<Uint8Array>; storing?: Promise<Digest> | undefined }
  >();
  return {
    add: (digest: string, pieces: () => Iterable<Uint8Array>): void => void offered.set(digest, { pieces }),
    has: (digest: string): boolean => offered.has(digest),
    async fulfil(digest: string): Promise<void> {
      const offer = offered.get(digest);
      if (!offer) return;
      offer.storing ??= put(offer.pieces()).finally(() => {
        offer.storing = undefined;
      });
      const found = await offer.storing;
      if (found !== digest) throw new ThawError('BlobCorrupt', `found a blob of digest ${found}; expected ${digest}`);
    },
  };
}

function readFailure(thrown: unknown, digest: string, file: string): ThawError {
  if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') {
    return new ThawError('BlobNotFound', `${digest} is not in the store at ${path.dirname(file)}`);
  }
  return storageFailed(thrown, file, 'reading a blob');
}
