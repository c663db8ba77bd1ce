// Reads Parquet files as the Hugging Face hub stores datasets. Class indices become the names in the file's metadata,
// and embedded files are read one row group at a time.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { knownFile } from '@thaw/common/text/known-files.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import type { FileMetaData } from 'hyparquet';
import { structureIn } from '../shared/cell-values.ts';
import { headOf } from './read-text.ts';

export const parquetFileNames = /\.parquet$/i;

export interface ParquetFile {
  readonly columns: readonly string[];
  /** The rows with JSON values. An embedded file appears as the string "embedded file". */
  readonly records: readonly Fields[];
  /** The columns of embedded files. */
  readonly embedded: readonly string[];
  /** Returns an embedded file; undefined if the cell is empty. Reading is fast only in row order. */
  bytesAt(column: string, row: number): Promise<Uint8Array | undefined>;
}

/** Maximum uncompressed size of the columns that are decoded at once. */
const decodedBytesMax = 2 ** 30;
const rowsMax = 20_000_000;

/** Throws DataInvalid, as does `bytesAt`. */
export async function readParquet(location: string): Promise<ParquetFile> {
  // Imported lazily, so that other formats start faster.
  const { asyncBufferFromFile, parquetMetadataAsync, parquetReadObjects, parquetSchema } = await import('hyparquet');
  const { compressors } = await import('hyparquet-compressors');
  const refuse = (cause: unknown) => refuseFile(location, cause);
  const file = await asyncBufferFromFile(location).catch(refuse);
  const metadata = await parquetMetadataAsync(file).catch(refuse);
  const read = (columns: string[], rowStart: number, rowEnd: number) =>
    parquetReadObjects({ file, metadata, compressors, columns, rowStart, rowEnd, utf8: false }).catch(refuse);
  const { children } = parquetSchema(metadata);
  const columns = children.map(({ element }) => element.name);
  const embedded = children.flatMap(({ element, children: inner }) => {
    const isBinary = element.type === 'BYTE_ARRAY' && !element.converted_type && !element.logical_type;
    return isBinary || inner.some((one) => one.element.name === 'bytes') ? [element.name] : [];
  });
  const plain = columns.filter((name) => !embedded.includes(name));
  requireSize(metadata, plain, location);
  const features = featuresOf(metadata);
  const placeholders = Object.fromEntries(embedded.map((name) => [name, 'embedded file']));
  const records: Fields[] = [];
  const groups: { readonly start: number; readonly end: number }[] = [];
  for (const { num_rows: count } of metadata.row_groups) {
    const [start, end] = [records.length, records.length + Number(count)];
    groups.push({ start, end });
    const rows = plain.length > 0 ? await read(plain, start, end) : Array.from({ length: end - start }, () => ({}));
    for (const row of rows) records.push({ ...placeholders, ...(jsonValue(row, features) as Fields) });
  }
  let cached = { column: '', start: 0, rows: [] as readonly Fields[] };
  const bytesAt: ParquetFile['bytesAt'] = async (column, row) => {
    if (column !== cached.column || !cached.rows[row - cached.start]) {
      const { start = 0, end = 0 } = groups.find((group) => row < group.end) ?? {};
      cached = { column, start, rows: await read([column], start, end) };
    }
    const cell = cached.rows[row - cached.start]?.[column];
    return [cell, Object(cell).bytes].find((one) => one instanceof Uint8Array);
  };
  return { columns, records, embedded, bytesAt };
}

async function refuseFile(file: string, cause: unknown): Promise<never> {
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
