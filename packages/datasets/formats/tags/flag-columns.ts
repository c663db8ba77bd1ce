// Merges multi-hot columns (one per label, containing 1/0, yes/no or x) into a single "label" column.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { booleanIn, isEmptyValue } from '../shared/cell-values.ts';
import { areExceptions } from '../shared/typical.ts';
import { accountForColumns } from '../tables/account-columns.ts';
import { columnKey, commonColumnNames, isNamedLike } from '../tables/column-names.ts';
import { type CsvRows, type Row, withColumns } from '../tables/table-rows.ts';

export interface FlagOptions {
  readonly ledger?: InputLedger;
  readonly file: string;
  readonly columns?: ColumnNames | undefined;
  /** Whether the job's columns may be missing, because the names were specified for another table. */
  readonly mayLackNamed?: boolean | undefined;
  /** Name of the group column. */
  readonly group?: string | undefined;
  /** Whether a column without a positive value is left out, because it is no evidence of multi-label data. */
  readonly needsPositives?: boolean;
}

export interface LabeledTable extends CsvRows {
  /** Updated column names, if the job names no label column and the table has one with a plural name. */
  readonly columns?: ColumnNames;
  /** The labels that have a column; absent without multi-hot columns. */
  readonly labelColumns?: readonly string[];
}

/** Maximum fraction of non-empty cells with other values. Those cells are then reported as errors. */
const oddMax = 0.1;

/** Returns the table with a merged "label" column, or unchanged if it has no multi-hot columns. Throws DataInvalid. */
export function withLabelColumn(list: CsvRows, options: FlagOptions): LabeledTable {
  const { header, rows } = list;
  const { file, mayLackNamed, ledger = new InputLedger(), columns: { labels, ...columns } = {} } = options;
  const named = mayLackNamed && !labels?.every((name) => header.includes(name)) ? undefined : labels;
  if (!named && (columns.label !== undefined || header.some((name) => /^labels?$/i.test(name.trim()))))
    return withPlural(list, columns);
  const cells = countCells(list);
  const indices = named ? namedColumns(header, named, file) : flagColumns(list, cells, { ...options, columns });
  if (indices.length === 0) return withPlural(list, columns);
  // Where a column writes out its negatives, an empty cell is a missing value.
  const allowsEmpty = cells.map(({ negative, empty }) => areExceptions(negative, negative + empty));
  const areMarks = indices.every((index) => cells[index]?.negative === 0);
  const labelColumns = header.filter((_, index) => indices.includes(index) || (areMarks && cells[index]?.filled === 0));
  const remaining = [...header.keys()].filter((index) => !indices.includes(index) && header[index] !== 'label');
  const names = indices.map((index) => header[index] as string);
  const joined = (row: Row): Row => {
    const isBlank = isBlankRow(row);
    const positive = indices.filter((position) => !isBlank && isTrue(row, { position, header, file, allowsEmpty }));
    const label = isBlank ? '' : JSON.stringify(positive.map((index) => header[index]));
    const others = withColumns(row, remaining);
    return { ...others, values: [...others.values, label] };
  };
  const all = function* (): Generator<Row> {
    for (const row of rows) {
      const found = ledger.parseRow({ file, line: row.position ?? row.line }, () => joined(row));
      if (found) yield found;
    }
  };
  ledger.describe({ labels: `the 0/1 columns ${listText(names, namedMax)}` });
  accountForColumns(list, { file, ledger, used: [...indices, ...remaining] });
  const others = remaining.map((index) => header[index] as string);
  return { ...list, header: [...others, 'label'], rows: { [Symbol.iterator]: all }, labelColumns };
}

/** Detects a label column with a common name in the plural, such as "tags". */
function withPlural(list: CsvRows, columns: ColumnNames): LabeledTable {
  if (columns.label !== undefined || list.header.some((name) => isNamedLike(name, 'label'))) return list;
  const labelNames = commonColumnNames('label').flat();
  const keys = list.header.map(columnKey);
  const plurals = list.header.filter((_, index) => {
    const key = keys[index] as string;
    return labelNames.some((one) => key === `${one}s` || key === one.replace(/y$/, 'ies'));
  });
  return plurals.length === 1 ? { ...list, columns: { ...columns, label: plurals[0] } } : list;
}

function namedColumns(header: readonly string[], named: readonly string[], file: string): number[] {
  return named.map((name) => {
    const index = header.indexOf(name);
    if (index >= 0) return index;
    throw new ThawError(
      'DataInvalid',
      `${file}: found columns ${listText(header, namedMax)}; expected "${name}" from data.columns.labels`,
    );
  });
}

interface Cell {
  /** Index of the column. */
  readonly position: number;
  readonly header: readonly string[];
  readonly file: string;
  /** For each column, whether an empty cell is a negative. */
  readonly allowsEmpty: readonly boolean[];
}

function isTrue({ values, line }: Row, { position, header, file, allowsEmpty }: Cell): boolean {
  const isEmpty = isEmptyValue(values[position]);
  const flag = isEmpty && allowsEmpty[position] ? false : booleanIn(values[position]);
  if (flag !== undefined) return flag;
  const expected = isEmpty
    ? 'expected 1 or 0 as in the other rows, because a missing label is not a negative'
    : 'expected 1, 0 or an empty cell; to choose the label columns, set data.columns: {labels: [NAME, …]}';
  const found = isEmpty ? 'no value' : `"${values[position]}"`;
  throw new ThawError(
    'DataInvalid',
    `${file}:${line}: found ${found} in the column "${header[position]}"; ${expected}`,
  );
}

const isBlankRow = ({ values }: Row): boolean => values.every((value) => value === '');

type CellCounts = Record<'positive' | 'negative' | 'odd' | 'filled' | 'empty', number>;

function countCells({ header, rows }: CsvRows): CellCounts[] {
  const cells = header.map(() => ({ positive: 0, negative: 0, odd: 0, filled: 0, empty: 0 }));
  for (const row of rows) {
    for (const [index, count] of isBlankRow(row) ? [] : cells.entries()) {
      const value = (row.values[index] ?? '').trim();
      count[value === '' ? 'empty' : 'filled'] += 1;
      const flag = booleanIn(value);
      if (flag !== undefined) count[flag ? 'positive' : 'negative'] += 1;
      // Some datasets mark uncertain labels with -1.
      else if (!/^(-1(\.0)?)?$/.test(value)) count.odd += 1;
    }
  }
  return cells;
}

/** Returns the multi-hot columns, unless another column contains the labels. */
function flagColumns(list: CsvRows, cells: readonly CellCounts[], options: FlagOptions): number[] {
  const { header } = list;
  const { columns = {}, group, needsPositives } = options;
  const used = new Set([...Object.values(columns), group, 'id']);
  const isFree = (name: string): boolean =>
    name !== '' && !used.has(name) && !isNamedLike(name, 'path', 'text', 'split', 'group', 'start', 'end');
  // A table of one category has columns without a positive value. Next to a column such as "tags", those are notes.
  const countsNegatives = !needsPositives && !withPlural(list, columns).columns;
  const areFlags = cells.map(
    ({ positive, negative, filled, odd }) =>
      (positive > 0 || (countsNegatives && negative > 0)) && odd <= oddMax * filled,
  );
  const hasLabelColumn = header.some((name, index) => isNamedLike(name, 'label') && !areFlags[index]);
  const found = [...header.keys()].filter((index) => areFlags[index] && isFree(header[index] as string));
  return hasLabelColumn || found.length < 2 ? [] : found;
}

const namedMax = 5;
