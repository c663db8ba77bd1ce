// Reads Parquet files as the Hugging Face hub stores datasets. Class indices become the names in the file's metadata,
// and embedded files are read one row group at a time.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { knownFile } from '@thaw/common/text/known-files.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import type { AsyncBuffer, Compressors, FileMetaData, SchemaElement } from 'hyparquet';
import { kindOf, nullIfMissing, readFile, resolveListed, storageOf } from '../../storage/mounts.ts';
import { structureIn } from '../shared/cell-values.ts';
import { inSeconds, timeUnitsOf } from './parquet-times.ts';
import { headOf } from './read-text.ts';

export const parquetFileNames = /\.parquet$/i;

/** The value of a cell with an embedded file in a record. */
export const embeddedFile = 'embedded file';

export interface ParquetFile {
  readonly columns: readonly string[];
  /** The rows with JSON values. A file appears as `embeddedFile`, or as its path if its column has no bytes. */
  readonly records: readonly Fields[];
  /** The columns of embedded files. */
  readonly embedded: readonly string[];
  /** Returns an embedded file; undefined if the cell is empty. Reading is fast only in row order. */
  bytesAt(column: string, row: number): Promise<Uint8Array | undefined>;
}

export interface OpenedParquet extends Omit<ParquetFile, 'records'> {
  /** The columns of files, whether embedded or given by path. */
  readonly fileColumns: readonly string[];
  readRecords(): Promise<Fields[]>;
}

/** The most recently decoded row group of each column. The shards of a dataset share one cache to limit memory use. */
export type RowGroupCache = Map<string, { readonly key: string; readonly rows: Promise<readonly Fields[]> }>;

/** Maximum uncompressed size of the columns that are decoded at once. */
const decodedBytesMax = 2 ** 30;
const rowsMax = 20_000_000;

/** Throws DataInvalid, as does `bytesAt`. */
export async function readParquet(location: string): Promise<ParquetFile> {
  const { columns, embedded, bytesAt, readRecords } = await openParquet(location);
  return { columns, embedded, bytesAt, records: await readRecords() };
}

/** Reads the schema of a file. Throws DataInvalid, as do the methods. */
export async function openParquet(location: string, cache: RowGroupCache = new Map()): Promise<OpenedParquet> {
  // Imported lazily, so that other formats start faster.
  const { parquetMetadataAsync, parquetReadObjects, parquetSchema } = await import('hyparquet');
  const compressors = withEmptyPages((await import('hyparquet-compressors')).compressors);
  const refuse = (cause: unknown) => refuseFile(location, cause);
  const file = await bufferOf(location).catch(refuse);
  const metadata = await parquetMetadataAsync(file).catch(refuse);
  const groups = rowGroupsOf(metadata);
  const read = (columns: string[], { start: rowStart, end: rowEnd }: RowGroup) =>
    parquetReadObjects({ file, metadata, compressors, columns, rowStart, rowEnd, utf8: false }).catch(refuse);
  const { children } = parquetSchema(metadata);
  const columns = children.map(({ element }) => element.name);
  const fileColumns = children.flatMap(({ element, children: inner }) => {
    const holdsFile = inner.some(
      (one) => one.element.name === 'bytes' && (isBinary(one.element) || isNull(one.element)),
    );
    return isBinary(element) || holdsFile ? [element.name] : [];
  });
  const hasOnlyPaths = async (column: string): Promise<boolean> => {
    if (!mayLackBytes(metadata, column)) return false;
    for (const group of groups) if ((await read([column], group)).some((row) => bytesIn(row[column]))) return false;
    return true;
  };
  const embedded: string[] = [];
  for (const column of fileColumns) if (!(await hasOnlyPaths(column))) embedded.push(column);
  const plain = columns.filter((name) => !embedded.includes(name));
  const readRecords = async (): Promise<Fields[]> => {
    requireSize(metadata, plain, location);
    const features = featuresOf(metadata);
    const placeholders = Object.fromEntries(embedded.map((name) => [name, embeddedFile]));
    const byPath = fileColumns.filter((name) => plain.includes(name));
    const timeUnits = timeUnitsOf(metadata, children);
    const records: Fields[] = [];
    for (const group of groups) {
      const rows = plain.length > 0 ? await read(plain, group) : Array(group.end - group.start).fill({});
      for (const row of rows) {
        for (const name of byPath) row[name] = pathIn(row[name], location);
        for (const [name, perSecond] of timeUnits) row[name] = inSeconds(row[name], perSecond);
        records.push({ ...placeholders, ...(jsonValue(row, features) as Fields) });
      }
    }
    return records;
  };
  const bytesAt: ParquetFile['bytesAt'] = async (column, row) => {
    const group = groups.find(({ end }) => row < end) ?? { start: 0, end: 0 };
    const key = `${location} ${group.start}`;
    if (cache.get(column)?.key !== key) cache.set(column, { key, rows: read([column], group) });
    const cell = (await cache.get(column)?.rows)?.[row - group.start]?.[column];
    return bytesIn(cell) ?? linkedBytes(cell, location);
  };
  return { columns, fileColumns, embedded, bytesAt, readRecords };
}

function isBinary({ type, converted_type: converted, logical_type: logical }: SchemaElement): boolean {
  return type === 'BYTE_ARRAY' && !converted && !logical;
}

/** Arrow gives this type to a field that is null in every row. */
function isNull({ logical_type: logical }: SchemaElement): boolean {
  return logical?.type === 'NULL';
}

/** A column of nulls has pages without values, on which the LZ4 decoder fails. */
function withEmptyPages(compressors: Compressors): Compressors {
  return Object.fromEntries(
    Object.entries(compressors).map(([codec, decompress]) => [
      codec,
      (input: Uint8Array, length: number) => (length === 0 ? new Uint8Array() : decompress(input, length)),
    ]),
  );
}

async function bufferOf(file: string): Promise<AsyncBuffer> {
  const storage = storageOf(file);
  const { bytes } = await storage.stat(file);
  return {
    byteLength: bytes,
    async slice(start, end = bytes) {
      const piece = await storage.withRanges(file, (read) => read(start, end - start));
      return piece.buffer.slice(piece.byteOffset, piece.byteOffset + piece.length) as ArrayBuffer;
    },
  };
}

interface RowGroup {
  readonly start: number;
  readonly end: number;
}

function rowGroupsOf(metadata: FileMetaData): RowGroup[] {
  let end = 0;
  return metadata.row_groups.map(({ num_rows: count }) => {
    const start = end;
    end += Number(count);
    return { start, end };
  });
}

/** Maximum size of a column chunk without values, not counting one byte per row. */
const emptyChunkBytesMax = 1024;

/** Whether a column's `bytes` field is so small that it may be null in every row. */
function mayLackBytes({ row_groups: groups }: FileMetaData, column: string): boolean {
  return groups.every((group) =>
    group.columns.some(
      ({ meta_data: chunk }) =>
        chunk?.path_in_schema.join('/') === `${column}/bytes` &&
        chunk.total_uncompressed_size <= emptyChunkBytesMax + Number(group.num_rows),
    ),
  );
}

/** Returns the content of a cell that is binary, or has the form {bytes, path} of the `datasets` library. */
function bytesIn(cell: unknown): Uint8Array | undefined {
  return [cell, Object(cell).bytes].find((one) => one instanceof Uint8Array);
}

/** Returns a cell's path relative to the table's folder. The hub stores tables in data/, below the paths' base. */
function pathIn(cell: unknown, table: string): string | null {
  const listed: unknown = Object(cell).path;
  if (typeof listed !== 'string') return null;
  const exists = (name: string): boolean => kindOf(resolveListed(path.dirname(table), name) ?? '') !== null;
  return [listed, `../${listed}`, `../../${listed}`].find(exists) ?? listed;
}

/** Reads the file that a cell refers to, in a column whose other cells have bytes. */
async function linkedBytes(cell: unknown, table: string): Promise<Uint8Array | undefined> {
  const listed = pathIn(cell, table);
  const file = listed && resolveListed(path.dirname(table), listed);
  return (file && (await readFile(file).catch(nullIfMissing))) || undefined;
}

async function refuseFile(file: string, cause: unknown): Promise<never> {
  if (cause instanceof ThawError) throw cause;
  const other = knownFile(await headOf(file));
  const reason = cause instanceof Error ? cause.message : String(cause);
  const problem = other?.remedy
    ? `found ${other.what}; ${other.remedy}`
    : `the file is not valid Parquet (${reason}); download or export it again`;
  throw new ThawError('DataInvalid', `${file}: ${problem}`, { cause });
}

function requireSize({ row_groups: groups }: FileMetaData, columns: readonly string[], file: string): void {
  const chunks = groups.flatMap((group) => group.columns.flatMap((chunk) => chunk.meta_data ?? []));
  const decoded = chunks.filter((chunk) => columns.includes(chunk.path_in_schema[0] ?? ''));
  const bytes = decoded.reduce((sum, chunk) => sum + Number(chunk.total_uncompressed_size), 0);
  const rows = groups.reduce((sum, group) => sum + Number(group.num_rows), 0);
  if (bytes <= decodedBytesMax && rows <= rowsMax) return;
  const expected = `expected at most ${rowsMax} rows and ${bytesText(decodedBytesMax)}: split it into several files`;
  throw new ThawError('DataInvalid', `${file}: found ${rows} rows with ${bytesText(bytes)} of text; ${expected}`);
}

/** Returns the column types that the `datasets` library stores in a file. */
function featuresOf({ key_value_metadata: entries = [] }: FileMetaData): unknown {
  const stored = structureIn(entries.find(({ key }) => key === 'huggingface')?.value);
  return isFields(stored) && isFields(stored.info) ? stored.info.features : undefined;
}

/** Converts a value to JSON types. A ClassLabel becomes its name, or null for the -1 of an unlabeled sample. */
function jsonValue(value: unknown, feature: unknown): unknown {
  const type: Fields = Object(Array.isArray(feature) ? feature[0] : feature);
  if (type._type !== undefined && type.feature !== undefined) return jsonValue(value, type.feature);
  if (Array.isArray(value)) return value.map((one) => jsonValue(one, type));
  if (typeof value === 'bigint' || typeof value === 'number') {
    if (type._type === 'ClassLabel' && Array.isArray(type.names)) return type.names[Number(value)] ?? null;
    return typeof value === 'number' || Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  }
  if (value instanceof Date) return value.toJSON();
  if (!isFields(value) || value instanceof Uint8Array) return value ?? null;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, jsonValue(one, type[key])]));
}
