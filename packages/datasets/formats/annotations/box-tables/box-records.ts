// Recognizes a table of boxes by its first rows, and reads its records.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { InputLedger } from '../../accounting/input-ledger.ts';
import { nullIfInvalid } from '../../accounting/invalid-rows.ts';
import { isSampleFile } from '../../data-path.ts';
import { jsonFileNames, type ListedObject } from '../../records/json-objects.ts';
import { openParquet, parquetFileNames } from '../../records/parquet-file.ts';
import { readRecords } from '../../records/read-records.ts';
import { headText, textOf } from '../../records/read-text.ts';
import { numberIn } from '../../shared/cell-values.ts';
import { positionalName } from '../../tables/missing-header.ts';
import { separatedRows } from '../../tables/separated-rows.ts';
import { tableStart } from '../../tables/table-start.ts';
import type { AnnotationSource } from '../listed-image.ts';
import { boxColumns } from './box-columns.ts';
import { hasBoxes } from './box-rows.ts';

/** Whether a file below the source's root is a table of boxes. Only its start is read unless that suggests boxes. */
export async function isBoxTable(name: string, source: AnnotationSource): Promise<boolean> {
  if (!/\.([ct]sv|jsonl?|ndjson|parquet)$/i.test(name)) return false;
  const file = path.join(source.root, name);
  const head = await tableHead(file, source);
  if (lacksHeader(head, source)) return true;
  const columns = boxColumns(await columnNames(file, head), source);
  const isOneObject = /\.json$/i.test(name) && head.startsWith('{');
  if (isOneObject || (!columns.coordinates && columns.nested === undefined)) return false;
  try {
    let count = 0;
    for (const { object } of await boxRecords(file, { ...source, ledger: new InputLedger({ skipsRows: true }) })) {
      if (hasBoxes(object, source)) return true;
      if (++count >= inspectedRowsMax) break;
    }
  } catch (thrown) {
    // A file that cannot be parsed is left to the other formats, unless its column names are conclusive.
    if (!(thrown instanceof ThawError) || columns.coordinates) throw thrown;
  }
  return false;
}

const inspectedRowsMax = 1000;

async function columnNames(file: string, head: string): Promise<readonly string[]> {
  if (parquetFileNames.test(file)) return (await openParquet(file).catch(nullIfInvalid))?.columns ?? [];
  if (jsonFileNames.test(file)) return Array.from(head.matchAll(/"([^"]+)"\s*:/g), ([, key = '']) => key);
  return (head.split('\n', 1)[0] ?? '').split(/[,;\t|]/);
}

/** The columns of keras-retinanet's files, which have no header. */
const defaultHeader = ['path', 'xmin', 'ymin', 'xmax', 'ymax', 'class'];

/** Returns the rows as records. Throws DataInvalid. */
export async function boxRecords(file: string, source: AnnotationSource): Promise<Iterable<ListedObject>> {
  if (!lacksHeader(await tableHead(file, source), source)) return readRecords(file, source);
  const { body } = tableStart(await textOf(file, source), { ...source, file });
  return Array.from(separatedRows(body, ','), ({ values, line }) => {
    return {
      object: Object.fromEntries(values.map((value, i) => [defaultHeader[i] ?? positionalName(i), value])),
      line,
    };
  });
}

async function tableHead(file: string, source: AnnotationSource): Promise<string> {
  if (parquetFileNames.test(file)) return '';
  const head = await headText(file, source);
  return (jsonFileNames.test(file) ? head : tableStart(head, { ...source, file }).body).trimStart();
}

function lacksHeader(head: string, { of }: AnnotationSource): boolean {
  const rows = Array.from(separatedRows(head, ','), ({ values }) => values);
  const first = rows.find((values) => values[1] !== '') ?? [];
  const [left = NaN, top = NaN, right = NaN, bottom = NaN] = first.slice(1).map(numberIn);
  // Five flags after a path are multi-hot labels.
  const areFlags = first.slice(1).every((value) => /^[01]$/.test(value));
  return (
    isSampleFile(of, first[0] ?? '') &&
    first.length >= defaultHeader.length &&
    right > left &&
    bottom > top &&
    !areFlags
  );
}
