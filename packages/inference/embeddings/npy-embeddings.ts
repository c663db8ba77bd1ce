// Stores embeddings as NAME.npy, a plain float32 matrix, with two sidecar files: NAME.ids.jsonl has one entry per row,
// and NAME.about.json has the metadata. The metadata includes digests of the other two files, so files from different
// runs cannot be mixed. https://numpy.org/doc/stable/reference/generated/numpy.lib.format.html

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { type FileHandle, open, readFile } from 'node:fs/promises';
import path from 'node:path';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { z } from 'zod';
import type { FileContent } from '../outputs/output-file.ts';
import {
  type EmbeddingSet,
  type EmbeddingSource,
  type Entry,
  entriesAt,
  entrySchema,
  invalidEmbeddingFile,
  parseMetadata,
} from './embedding-set.ts';

/** Header size. It fits any shape. */
const headerBytes = 128;
/** Bytes of vectors or of entries that are read at a time. */
const chunkBytes = 4 * 2 ** 20;
const entriesPerChunk = 256;

const contentsSchema = z.object({ count: z.int().nonnegative(), vectorsSha256: z.string(), idsSha256: z.string() });

/** Returns the names of the sidecar files. */
export function npySidecars(file: string): { readonly ids: string; readonly about: string } {
  const stem = file.slice(0, -'.npy'.length);
  return { ids: `${stem}.ids.jsonl`, about: `${stem}.about.json` };
}

/** The metadata comes first, so that the files of an interrupted upload are recognized and may be replaced. */
export async function npyFiles(name: string, source: EmbeddingSource): Promise<FileContent[]> {
  const { about, count, unreadable } = source;
  async function* rows() {
    for await (const vectors of source.vectors()) yield Buffer.concat(vectors.map(viewBytes));
  }
  async function* matrix() {
    yield headerOf(count, about.width);
    yield* rows();
  }
  async function* ids() {
    for (let row = 0; row < count; row += entriesPerChunk) {
      const entries = await entriesAt(source, row, Math.min(entriesPerChunk, count - row));
      yield entries.map((entry) => `${JSON.stringify(entry)}\n`).join('');
    }
  }
  const contents = { count, vectorsSha256: await sha256Of(rows()), idsSha256: await sha256Of(ids()) };
  const metadata = { ...about, ...contents, ...(unreadable.length > 0 && { unreadable }) };
  return [
    { name: npySidecars(name).about, chunks: [`${JSON.stringify(metadata, null, 2)}\n`] },
    { name: npySidecars(name).ids, chunks: ids() },
    { name, chunks: matrix() },
  ];
}

async function sha256Of(chunks: FileContent['chunks']): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}

function headerOf(count: number, width: number): Buffer {
  const start = `\x93NUMPY\x01\x00${String.fromCharCode(headerBytes - 10)}\x00`;
  const fields = `{'descr': '<f4', 'fortran_order': False, 'shape': (${count}, ${width}), }`;
  return Buffer.from(`${(start + fields).padEnd(headerBytes - 1)}\n`, 'latin1');
}

/** Opens the embeddings. `shown` is the file name for messages. Throws DataInvalid or VersionUnknown. */
export async function openNpy(file: string, shown: string): Promise<EmbeddingSet> {
  const names = npySidecars(shown);
  const metadata = await readFile(npySidecars(file).about, 'utf8')
    .then((text) => JSON.parse(text) as unknown)
    .catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== 'ENOENT')
        throw invalidEmbeddingFile(names.about, `unreadable content (${cause.message})`, cause);
      throw invalidEmbeddingFile(shown, `no metadata file ${path.basename(names.about)} next to it`, cause);
    });
  const about = parseMetadata(metadata, names.about);
  const contents = contentsSchema.safeParse(metadata).data;
  if (!contents) throw invalidEmbeddingFile(names.about, 'no row count or file digests');
  const { count, vectorsSha256, idsSha256 } = contents;
  const rowBytes = about.width * Float32Array.BYTES_PER_ELEMENT;
  const { header, size } = await withFile(file, async (handle) => ({
    header: await readAt(handle, 0, Buffer.alloc(headerBytes)),
    size: (await handle.stat()).size,
  }));
  if (!header.equals(headerOf(count, about.width)) || size !== headerBytes + count * rowBytes) {
    throw invalidEmbeddingFile(
      shown,
      `${size} bytes that do not match the ${count} x ${about.width} float32 matrix in ${names.about}`,
    );
  }
  const readRows = (handle: FileHandle, row: number, into: Float32Array): Promise<Float32Array> =>
    readAt(handle, headerBytes + row * rowBytes, into);
  return {
    about,
    count,
    entries: () => readEntries(npySidecars(file).ids, { shown: names.ids, record: names.about, sha256: idsSha256 }),
    async *vectors() {
      const rows = Math.ceil(chunkBytes / rowBytes);
      const [handle, hash, part] = [await open(file), createHash('sha256'), new Float32Array(rows * about.width)];
      try {
        for (let row = 0; row < count; row += rows) {
          const chunk = await readRows(handle, row, part.subarray(0, Math.min(rows, count - row) * about.width));
          hash.update(viewBytes(chunk));
          yield chunk;
        }
      } finally {
        await handle.close();
      }
      if (hash.digest('hex') !== vectorsSha256)
        throw invalidEmbeddingFile(shown, `embeddings that do not match the digest in ${names.about}`);
    },
    vectorsAt: (rows) =>
      withFile(file, (handle) => Promise.all(rows.map((row) => readRows(handle, row, new Float32Array(about.width))))),
  };
}

interface ExpectedIds {
  /** The name of the ids file in messages. */
  readonly shown: string;
  /** The name of the file that has the digest. */
  readonly record: string;
  readonly sha256: string;
}

async function* readEntries(file: string, { shown, record, sha256 }: ExpectedIds): AsyncGenerator<Entry[]> {
  const hash = createHash('sha256');
  let rest = '';
  try {
    for await (const text of createReadStream(file, { encoding: 'utf8', highWaterMark: chunkBytes })) {
      hash.update(text as string);
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      yield lines.map((line) => entrySchema.parse(JSON.parse(line)));
    }
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const found =
      code === 'ENOENT' ? 'no such file' : code ? `an unreadable file (${message})` : 'a line without an id';
    throw invalidEmbeddingFile(shown, found, cause);
  }
  if (hash.digest('hex') !== sha256) throw invalidEmbeddingFile(shown, `ids that do not match the digest in ${record}`);
}

async function withFile<T>(file: string, work: (handle: FileHandle) => Promise<T>): Promise<T> {
  const handle = await open(file);
  return work(handle).finally(() => handle.close());
}

async function readAt<Into extends Buffer | Float32Array>(handle: FileHandle, at: number, into: Into): Promise<Into> {
  await handle.read(into, 0, into.byteLength, at);
  return into;
}
