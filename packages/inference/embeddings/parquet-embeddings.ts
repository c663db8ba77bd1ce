// Stores embeddings as one Parquet file with an `id` column, a `vector` column of float32 lists, and any other entry
// fields in use. The model's metadata is JSON under the file's metadata key `thaw`.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { storageOf } from '@thaw/datasets/storage/mounts.ts';
import { parquetMetadataAsync, parquetReadObjects, type SchemaElement } from 'hyparquet';
import { ByteWriter, ParquetWriter } from 'hyparquet-writer';
import {
  type EmbeddingSet,
  type EmbeddingSource,
  type Entry,
  type EntryField,
  entriesAt,
  entrySchema,
  invalidEmbeddingFile,
  parseMetadata,
} from './embedding-set.ts';

const metadataKey = 'thaw';
/** Row group size, counted in floats and characters. Writers and readers hold one group at a time. */
const groupSizeMax = 2 ** 19;

const text = { type: 'BYTE_ARRAY', converted_type: 'UTF8' } as const;
const entryColumns: Readonly<Record<EntryField, Omit<SchemaElement, 'name'>>> = {
  id: { ...text, repetition_type: 'REQUIRED' },
  text: { ...text, repetition_type: 'OPTIONAL' },
  file: { ...text, repetition_type: 'OPTIONAL' },
  offset: { type: 'INT64', repetition_type: 'OPTIONAL' },
  bytes: { type: 'INT64', repetition_type: 'OPTIONAL' },
  start: { type: 'DOUBLE', repetition_type: 'OPTIONAL' },
  end: { type: 'DOUBLE', repetition_type: 'OPTIONAL' },
};
const vectorColumn: readonly SchemaElement[] = [
  { name: 'vector', repetition_type: 'REQUIRED', converted_type: 'LIST', num_children: 1 },
  { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
  { name: 'element', repetition_type: 'REQUIRED', type: 'FLOAT' },
];

/** Yields the file's bytes, one row group at a time. */
export async function* parquetChunks(source: EmbeddingSource): AsyncGenerator<Uint8Array> {
  const { about, fields, unreadable } = source;
  const buffer = new ByteWriter();
  const drain = (): Uint8Array => {
    const bytes = buffer.getBytes().slice();
    buffer.index = 0;
    return bytes;
  };
  const entryFields = fields.map((name) => ({ name, ...entryColumns[name] }));
  const writer = new ParquetWriter({
    writer: buffer,
    schema: [{ name: 'root', num_children: fields.length + 1 }, ...entryFields, ...vectorColumn],
  });
  let group: { entry: Entry; vector: Float32Array }[] = [];
  let size = 0;
  const writeGroup = (): void => {
    const columns = fields.map((name) => ({ name, data: group.map(({ entry }) => stored(entry, name)) }));
    const data = group.map(({ vector }) => Array.from(vector));
    // Compression, dictionary encoding and statistics do not help with dense floats.
    const vectors = { name: 'vector', data, codec: 'UNCOMPRESSED', encoding: 'PLAIN', statistics: false } as const;
    if (group.length > 0) void writer.write({ columnData: [...columns, vectors], rowGroupSize: group.length });
    [group, size] = [[], 0];
  };
  let row = 0;
  for await (const vectors of source.vectors()) {
    for (const [i, entry] of (await entriesAt(source, row, vectors.length)).entries()) {
      group.push({ entry, vector: vectors[i] as Float32Array });
      size += about.width + (entry.text?.length ?? 0);
      if (size < groupSizeMax) continue;
      writeGroup();
      yield drain();
    }
    row += vectors.length;
  }
  writeGroup();
  const value = JSON.stringify({ ...about, ...(unreadable.length > 0 && { unreadable }) });
  writer.kvMetadata = [{ key: metadataKey, value }];
  await writer.finish();
  yield drain();
}

function stored(entry: Entry, field: EntryField): string | number | bigint | null {
  const value = entry[field];
  return typeof value === 'number' && entryColumns[field].type === 'INT64' ? BigInt(value) : (value ?? null);
}

/** Opens the embeddings. `shown` is the file name for messages. Throws DataInvalid or VersionUnknown. */
export async function openParquet(location: string, shown: string): Promise<EmbeddingSet> {
  const withReadErrors = async <T>(work: () => Promise<T>): Promise<T> => {
    try {
      return await work();
    } catch (cause) {
      if (cause instanceof ThawError) throw cause;
      throw invalidEmbeddingFile(
        shown,
        `unreadable content (${(cause as Error).message.replaceAll(/\s+/g, ' ')})`,
        cause,
      );
    }
  };
  const storage = storageOf(location);
  const { bytes: byteLength } = await withReadErrors(() => storage.stat(location));
  const slice = (start: number, end = byteLength) =>
    storage.withRanges(location, async (read) => new Uint8Array(await read(start, end - start)).buffer);
  const file = { byteLength, slice };
  const metadata = await withReadErrors(() => parquetMetadataAsync(file));
  const { value } = metadata.key_value_metadata?.find(({ key }) => key === metadataKey) ?? {};
  if (value === undefined)
    throw invalidEmbeddingFile(shown, 'no metadata about the model that produced the embeddings');
  const about = await withReadErrors(async () => parseMetadata(JSON.parse(value), shown));
  const { width } = about;
  const fields = Object.keys(entryColumns).filter((field) => metadata.schema.some(({ name }) => name === field));
  let count = 0;
  const groups = metadata.row_groups.map(({ num_rows: rows }) => {
    count += Number(rows);
    return { rowStart: count - Number(rows), rowEnd: count };
  });
  const entriesIn = (group: (typeof groups)[number]): Promise<Entry[]> =>
    withReadErrors(async () => {
      const rows = await parquetReadObjects({ file, metadata, columns: fields, ...group });
      const numberOf = (whole: unknown): unknown => (typeof whole === 'bigint' ? Number(whole) : whole);
      return rows.map((row) => entrySchema.parse({ ...row, offset: numberOf(row.offset), bytes: numberOf(row.bytes) }));
    });
  const vectorsIn = (group: (typeof groups)[number]): Promise<Float32Array> =>
    withReadErrors(async () => {
      const rows = await parquetReadObjects({ file, metadata, columns: ['vector'], ...group });
      const vectors = new Float32Array(rows.length * width);
      for (const [row, { vector }] of rows.entries()) {
        if (vector?.length !== width)
          throw invalidEmbeddingFile(shown, `no embedding of dimension ${width} in row ${group.rowStart + row}`);
        vectors.set(vector, row * width);
      }
      return vectors;
    });
  return {
    about,
    count,
    async *entries() {
      for (const group of groups) yield await entriesIn(group);
    },
    async *vectors() {
      for (const group of groups) yield await vectorsIn(group);
    },
    async vectorsAt(rows) {
      const found: Float32Array[] = [];
      for (const group of groups) {
        const rowsInGroup = rows
          .filter((row) => row >= group.rowStart && row < group.rowEnd)
          .map((row) => row - group.rowStart);
        const vectors = rowsInGroup.length > 0 ? await vectorsIn(group) : new Float32Array();
        for (const row of rowsInGroup) found.push(vectors.slice(row * width, (row + 1) * width));
      }
      return found;
    },
  };
}
