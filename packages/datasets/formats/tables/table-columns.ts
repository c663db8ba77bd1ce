// Identifies a table's columns. For each role, the name in the job file wins, then the documented name, then other
// common names. Two candidates are an error.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { ColumnNames, NamedColumn } from '@thaw/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { areTypically } from '../shared/typical.ts';
import {
  columnKey,
  commonColumnNames,
  type KnownColumn,
  type TableColumns,
  type TimeRangeColumns,
  timeKey,
} from './column-names.ts';
import { completeRows } from './missing.ts';
import { positionalName } from './missing-header.ts';
import { type CsvRows, cellsOf, firstRows, type Row } from './table-rows.ts';
import { defaultPairColumns, type PairColumns } from './text-pairs.ts';
import { asSplitColumn, notSeconds, unusedTimeWarnings } from './unused-columns.ts';

export interface ColumnOptions {
  readonly file: string;
  /** The job field to name in errors. */
  readonly field: string;
  readonly of: SampleFiles;
  /** Whether the table has labels. Default: true. */
  readonly hasLabels?: boolean | undefined;
  /** Name of the group column, from `spec.data.split.group`. */
  readonly group?: string | undefined;
  /** Column names from `spec.data.columns`. */
  readonly named?: ColumnNames | undefined;
  /** Whether those columns may be missing, because the names were specified for another table. */
  readonly mayLackNamed?: boolean | undefined;
  /** Whether samples are text pairs; inferred from the table if absent. */
  readonly hasPairs?: boolean | undefined;
  /** Whether the rows are conversations, which have no text column. */
  readonly areConversations?: boolean | undefined;
}

const namesShownMax = 20;
/** A longer header cell is probably a sample instead of a column name. */
const nameLengthMax = 60;

/** Finds the columns of a table. Throws DataInvalid. */
export function findColumns({ header, rows, binary }: CsvRows, options: ColumnOptions): TableColumns {
  const { file, group } = options;
  const twice = header.find((name, index) => name !== '' && header.indexOf(name) !== index);
  if (twice !== undefined)
    throw new ThawError('DataInvalid', `${file}: found the column "${twice}" twice; expected unique names`);
  const list = { header, rows };
  const required = (column: 'path' | 'label'): number =>
    namedColumn(column, header, options) ??
    columnOf(column, header) ??
    aliasedColumn(column, list, options) ??
    refuse(column, header, options);
  const pair = pairColumns(list, options);
  const sample = pair?.[0] ?? inlineTextColumn(list, options) ?? embeddedColumn(header, binary?.embedded, options);
  const indices = {
    path: sample ?? required('path'),
    hasInlineSamples: sample !== undefined,
    textPair: pair?.[1],
    label: options.hasLabels === false ? undefined : required('label'),
  };
  const labelName = header[indices.label ?? -1] ?? '';
  if (binary?.embedded.includes(labelName)) {
    const expected = 'expected classes or numbers; for segmentation, save the images and masks as files';
    throw new ThawError('DataInvalid', `${file}: found embedded files in the column "${labelName}"; ${expected}`);
  }
  if (indices.label !== undefined && [indices.path, indices.textPair].includes(indices.label)) {
    const roles = `{${indices.hasInlineSamples ? 'text' : 'path'}: NAME, label: NAME}`;
    const found = `the column "${labelName}" would be both the input and the label`;
    throw new ThawError('DataInvalid', `${file}: ${found}; name two different columns in data.columns: ${roles}`);
  }
  const completeTable = { header, rows: completeRows(rows, indices) };
  // If the header has exactly "path" and "label", case matters: a column "ID" is the user's own data.
  const isLoose = !header.includes('path') || !header.includes('label');
  const documentedColumn = (column: string): number | undefined =>
    isLoose || header.includes(column) ? columnOf(column, header) : undefined;
  const groupColumn =
    group === undefined ? undefined : (columnOf(group, header) ?? (group === 'path' ? indices.path : undefined));
  if (group !== undefined && groupColumn === undefined) refuse(group, header, options);
  const split =
    namedColumn('split', header, options) ??
    documentedColumn('split') ??
    asSplitColumn(completeTable, columnOf('split', header));
  const likelyGroup = group === undefined ? aliasedColumn('group', completeTable, options) : undefined;
  const timeRange = options.of.hasTimeRanges ? timeRangeColumns(completeTable, options) : undefined;
  const warnings = timeRange || !options.of.hasTimeRanges ? [] : unusedTimeWarnings(completeTable);
  return {
    ...indices,
    id: documentedColumn('id'),
    split,
    group: groupColumn,
    likelyGroup,
    timeRange,
    warnings,
  };
}

/**
 * Returns the columns of a text pair; undefined for single texts or files. A job that names only `text` uses single
 * texts.
 */
function pairColumns(list: CsvRows, options: ColumnOptions): PairColumns | undefined {
  const { header, rows } = list;
  const { of, hasLabels, hasPairs = hasLabels !== false } = options;
  if (!hasPairs || of.canBeInline !== true) return undefined;
  const [first, second] = [namedColumn('text', header, options), namedColumn('textPair', header, options)];
  const defaultColumns = defaultPairColumns(header);
  if (second !== undefined)
    return [
      first ??
        (defaultColumns?.[1] === second
          ? defaultColumns[0]
          : (inlineTextColumn(list, options) ?? refuse('text', header, options))),
      second,
    ];
  if (options.hasPairs) return defaultColumns ?? refuse('text_pair', header, options);
  const hasOther = columnOf('text', header) !== undefined && columnOf('text', header) !== defaultColumns?.[0];
  const areFiles =
    namedColumn('path', header, options) !== undefined || header.some((_, index) => holdsFiles(rows, index, of));
  return first !== undefined || hasOther || areFiles ? undefined : defaultColumns;
}

/** Returns the column of inline texts; undefined if the table lists files. */
function inlineTextColumn(list: CsvRows, options: ColumnOptions): number | undefined {
  const { header, rows } = list;
  const { of } = options;
  if (of.canBeInline !== true) return undefined;
  const explicit = namedColumn('text', header, options);
  if (explicit !== undefined || namedColumn('path', header, options) !== undefined) return explicit;
  const documentedColumn = columnOf('text', header);
  if (documentedColumn !== undefined) return documentedColumn;
  if (header.some((_, index) => holdsFiles(rows, index, of))) return undefined;
  return aliasedColumn('text', list, options) ?? refuse('text', header, options);
}

/** Returns the column of embedded files, unless the job names another one. */
function embeddedColumn(
  header: readonly string[],
  embedded: readonly string[] | undefined,
  options: ColumnOptions,
): number | undefined {
  const index = namedColumn('path', header, options) ?? header.findIndex((name) => embedded?.includes(name));
  return embedded?.includes(header[index] ?? '') ? index : undefined;
}

function refuse(column: string, header: readonly string[], options: ColumnOptions): never {
  const { file, field, named, of, areConversations } = options;
  const [near] = nearest(column, header);
  const hint = near ? `; the closest name is "${near}"` : '';
  const shown = header.slice(0, namesShownMax).map((name) => (/[,;]/.test(name) ? `"${name}"` : name));
  const more = header.length > namesShownMax ? ` and ${header.length - namesShownMax} more` : '';
  const isSample = (name: string): boolean =>
    name.length > nameLengthMax || of.extensions.has(path.extname(name).toLowerCase());
  const remark = areConversations
    ? ', which look like conversations (use task: chat)'
    : header.some(isSample)
      ? ' in the first line, which looks like a sample instead of a header'
      : header[0] === positionalName(0)
        ? ' (named by position, because the file has no header)'
        : '';
  const found = `found columns ${shown.join(', ')}${more}${remark}`;
  const isJobField =
    field.startsWith('spec.') && (column === 'text' || column === 'path' || column === 'label') && !near;
  const remedy = isJobField && named?.[column] === undefined ? `, or its name in data.columns: {${column}: NAME}` : '';
  throw new ThawError('DataInvalid', `${file}: ${found}; expected a column "${column}"${hint}${remedy}`);
}

/** Returns the column that the job names. Throws if it is required and missing. */
function namedColumn(column: NamedColumn, header: readonly string[], options: ColumnOptions): number | undefined {
  const name = options.named?.[column];
  if (name === undefined) return undefined;
  return columnOf(name, header) ?? (options.mayLackNamed ? undefined : refuse(name, header, options));
}

/** Returns the column with exactly this name, or the only case-insensitive match. */
export function columnOf(column: string, header: readonly string[]): number | undefined {
  const exact = header.indexOf(column);
  if (exact >= 0) return exact;
  const key = nameKey(column).toLowerCase();
  const indices = [...header.keys()].filter((index) => nameKey(header[index] as string).toLowerCase() === key);
  return indices.length === 1 ? indices[0] : undefined;
}

/** Returns a column with another common name. Throws if two columns match. */
function aliasedColumn(
  column: KnownColumn,
  { header, rows }: CsvRows,
  { file, field, of }: Pick<ColumnOptions, 'file' | 'field' | 'of'>,
  isFit: (index: number) => boolean = () => true,
): number | undefined {
  const keys = header.map(column === 'start' || column === 'end' ? timeKey : columnKey);
  for (const names of commonColumnNames(column)) {
    const all = [...keys.keys()].filter((index) => names.includes(keys[index] as string) && isFit(index));
    // If there are both "video" and "file", one of them may hold names without an extension.
    const files = column === 'path' && all.length > 1 ? all.filter((index) => holdsFiles(rows, index, of)) : [];
    const [index, other] = files.length === 1 ? files : all;
    if (other === undefined && index === undefined) continue;
    if (other === undefined) return index;
    const isJobField = field.startsWith('spec.');
    const jobField = column === 'group' ? 'spec.data.split.group' : `spec.data.columns.${column}`;
    const remedy = isJobField ? `set ${jobField} to choose one` : `expected one column called "${column}"`;
    const found = `found the columns "${header[index as number]}" and "${header[other]}", either of which may be the ${column}`;
    throw new ThawError('DataInvalid', `${file}: ${found}; ${remedy}`);
  }
  return undefined;
}

/** Number of values that decide whether a column contains paths. */
const probedCells = 101;

function holdsFiles(rows: Iterable<Row>, index: number, { extensions }: SampleFiles): boolean {
  const isFile = (value: string): boolean => extensions.has(path.extname(value).toLowerCase());
  const head = firstRows(cellsOf(rows, index), probedCells);
  return 2 * head.filter(isFile).length > head.length;
}

const plainTime = /^\d+:[0-5]\d:[0-5]\d(\.\d+)?$/;

/** Returns the time range columns. Without them, each file is one sample. */
function timeRangeColumns(list: CsvRows, options: ColumnOptions): TimeRangeColumns | undefined {
  const { header } = list;
  const { file } = options;
  const explicit = (['start', 'end'] as const).map(
    (column) => namedColumn(column, header, options) ?? columnOf(column, header),
  );
  const isCertain = explicit.some((index) => index !== undefined);
  const isInSeconds = (index: number): boolean => isCertain || notSeconds(list, index) === undefined;
  // Of two columns, the one with plain seconds or full clock times wins: 10:30 may be a time of day.
  const isPlain = (index: number): boolean =>
    isCertain || areTypically(cellsOf(list.rows, index), (cell) => plainTime.test(cell) || Number(cell) >= 0);
  const defaultColumns = (column: 'start' | 'end'): number | undefined =>
    aliasedColumn(column, list, options, isPlain) ?? aliasedColumn(column, list, options, isInSeconds);
  const [start, end] = [explicit[0] ?? defaultColumns('start'), explicit[1] ?? defaultColumns('end')];
  if (start !== undefined && end !== undefined) return { start, end, isCertain };
  if (isCertain) {
    const [found, lacking] = start === undefined ? [end, 'start'] : [start, 'end'];
    const name = header[found as number];
    throw new ThawError(
      'DataInvalid',
      `${file}: found a column "${name}" without "${lacking}"; expected both, or none`,
    );
  }
  return undefined;
}
