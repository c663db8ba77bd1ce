// Identifies the columns of a table of images or videos by their values: the column that names the dataset's files, and
// a label column that no common name reveals.

import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { isSampleFile } from '../data-path.ts';
import { areTypically } from '../shared/typical.ts';
import { columnKey, isNamedLike, isTimeColumn, timeColumns } from '../tables/column-names.ts';
import { positionalName } from '../tables/missing-header.ts';
import { type CsvRows, cellsOf, firstRows, type Row } from '../tables/table-rows.ts';
import { timedLabelColumn } from '../tags/timed-labels.ts';
import type { DatasetFiles } from './dataset-files.ts';
import { candidatesOf } from './match-rows.ts';
import { folderNameOf, type MediaIndex, type Naming } from './media-index.ts';

export interface FileColumn {
  /** Index of the column. */
  readonly column: number;
  /** The fraction of the rows that have a file. */
  readonly share: number;
  /** Number of different files. */
  readonly files: number;
}

/** If nearly all of this many rows have files, the remaining rows cannot favor another column. */
const [decidingRows, decidingShare] = [1000, 0.9];

/** Returns the column whose values identify media files; null if there is none. */
export function fileColumn({ header, rows }: CsvRows, media: MediaIndex): FileColumn | null {
  if (media.files.length === 0) return null;
  const head = firstRows(rows, decidingRows);
  const early = bestColumn({ header, rows: head }, media);
  if (head.length < decidingRows || (early && early.share >= decidingShare && 2 * early.files > head.length))
    return early;
  return bestColumn({ header, rows }, media);
}

/** A column whose name suggests files wins with this fraction of the best column's files. */
const namedMin = 0.8;

function bestColumn(table: CsvRows, media: MediaIndex): FileColumn | null {
  const found: FileColumn[] = [];
  const head = firstRows(table.rows, decidingRows);
  for (const naming of media.namingsFor(head.flatMap(({ values }) => values))) {
    found.push(...columnsUnder(naming, table, media));
    const filesMax = Math.min(media.files.length, head.length);
    if (found.some(({ share, files }) => share >= decidingShare || (share > 0.5 && 2 * files > filesMax))) break;
  }
  const most = Math.max(...found.map(({ files }) => files));
  const rankOf = ({ column }: FileColumn): number => nameRank(table.header[column] as string);
  const close = found.filter(({ files }) => files >= namedMin * most);
  return close.sort((a, b) => rankOf(a) - rankOf(b) || b.files - a.files)[0] ?? null;
}

/** Row numbers can match numbered files as well as the real ids do, so they come last. */
function nameRank(name: string): number {
  const key = columnKey(name);
  const isRowNumber = /^(|index|idx|row|unnamed\d+)$/.test(key);
  return isRowNumber ? 3 : [isNamedLike(name, 'path'), /id$|name|file/.test(key), true].indexOf(true);
}

/** Fewer numbered files can match any column of numbers by chance. */
const numberedFilesMin = 10;
/** Without time ranges, a column with more rows per file holds classes or counts. */
const rowsPerNumberMax = 4;

/** Returns the columns that name most of their rows' files or, as in a partial download, most of the media. */
function columnsUnder(naming: Naming, { header, rows }: CsvRows, media: MediaIndex): FileColumn[] {
  const times = timeColumns(header);
  const columns = [...header.entries()]
    .filter(([, name]) => !isTimeColumn(name) && !isNamedLike(name, 'label'))
    .map(([column]) => ({ column, naming, times, matched: 0, numbers: 0, files: new Set<string>() }));
  let count = 0;
  for (const { values } of rows) {
    count += 1;
    for (const one of columns) {
      const [file] = candidatesOf(media, values, one);
      if (file === undefined) continue;
      one.matched += 1;
      one.files.add(file);
      if (/^\d+$/.test(values[one.column] ?? '')) one.numbers += 1;
    }
  }
  return columns.flatMap(({ column, matched, numbers, files: { size } }) => {
    const areNumbers = 2 * numbers > matched;
    const coversMedia = 2 * size > media.files.length;
    const isPartial = coversMedia && size >= (areNumbers ? numberedFilesMin : 2);
    const mayBeChance = areNumbers && times.length === 0 && !coversMedia && matched > rowsPerNumberMax * size;
    return (2 * matched > count || isPartial) && !mayBeChance ? [{ column, share: matched / count, files: size }] : [];
  });
}

/** Returns the columns that the values of a table of images or videos reveal, for the roles that `named` leaves open. */
export function evidentColumns(table: CsvRows, { of, dataset, named }: Evidence): ColumnNames {
  const path = named.path ?? pathColumn(table, of, dataset);
  const label = named.label ?? (named.labels ? undefined : evidentLabel(table, { path }));
  return { ...(path !== undefined && { path }), ...(label !== undefined && { label }) };
}

interface Evidence {
  readonly of: SampleFiles;
  readonly dataset: DatasetFiles;
  readonly named: ColumnNames;
}

/** Returns the column that names the files; undefined to go by the column names, because a usual one has paths. */
function pathColumn(table: CsvRows, of: SampleFiles, dataset: DatasetFiles): string | undefined {
  const { header, rows } = table;
  const holdsPaths = (index: number) => areTypically(cellsOf(rows, index), (value) => isSampleFile(of, value));
  const isNamed =
    header.includes('path') ||
    !!table.binary?.embedded.length ||
    header.some((name, index) => isNamedLike(name, 'path') && holdsPaths(index));
  return isNamed ? undefined : header[fileColumn(table, dataset.media(of))?.column ?? -1];
}

/** Returns the label column that the values reveal; undefined to go by the column names. */
export function evidentLabel(table: CsvRows, { path }: ColumnNames): string | undefined {
  const { header, rows } = table;
  const file = header.indexOf(path ?? '');
  if (header[0] !== positionalName(0)) return header[timedLabelColumn(table) ?? templateColumn(table) ?? -1];
  if (file < 0) return undefined;
  const isFolder = (index: number) => (row: Row) => row.values[index] === folderNameOf(row.values[file] ?? '');
  return header.find((_, index) => index !== file && (header.length === 2 || areTypically(rows, isFolder(index))));
}

/**
 * Returns the column of templates such as "Lifting [something]", if the column "label" fills them in, as in
 * Something-Something. The templates are the classes.
 */
function templateColumn({ header, rows }: CsvRows): number | undefined {
  const [label, template] = [header.indexOf('label'), header.indexOf('template')];
  if (label < 0 || template < 0) return undefined;
  const [labels, templates] = [new Set(cellsOf(rows, label)), new Set(cellsOf(rows, template))];
  const withGaps = [...templates].filter((one) => /\[[^\]]+\]/.test(one));
  return 2 * withGaps.length > templates.size && labels.size > templates.size ? template : undefined;
}
