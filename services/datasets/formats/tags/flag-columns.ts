// Merges multi-hot columns (one per label, containing 1/0, yes/no or x) into a single "label" column.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { booleanIn, isEmptyValue } from '../shared/cell-values.ts';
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
}

export interface LabeledTable extends CsvRows {
  /** Updated column names, if the job names no label column and the table has one with a plural name. */
  readonly columns?: ColumnNames;
}

/** Maximum fraction of non-empty cells with other values. Those cells are then reported as errors. */
const oddMax = 0.1;

/** Returns the table with a merged "label" column, or unchanged if it has no multi-hot columns. Throws DataInvalid. */
export function withLabelColumn(list: CsvRows, options: FlagOptions): LabeledTable {
  const { header, rows } = list;
  const { file, mayLackNamed, ledger = new InputLedger(), columns: { labels, ...columns } = {} } = options;
  const named = mayLackNamed && !labels?.every((name) => header.includes(name)) ? undefined : labels;
  const indices = named ? namedColumns(header, named, file) : flagColumns(list, { ...options, columns });
  if (indices.length === 0) return withPlural(list, columns);
  const remaining = [...header.keys()].filter((index) => !indices.includes(index) && header[index] !== 'label');
  const names = indices.map((index) => header[index] as string);
  const joined = (row: Row): Row => {
    const positive = indices.filter((columnIndex) => isTrue(row, { position: columnIndex, header, file }));
    const isBlank = row.values.every((value) => value === '');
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
  return { ...list, header: [...others, 'label'], rows: { [Symbol.iterator]: all } };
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
}

function isTrue({ values, line }: Row, { position, header, file }: Cell): boolean {
  const flag = isEmptyValue(values[position]) ? false : booleanIn(values[position]);
  if (flag !== undefined) return flag;
  const expected = 'expected 1, 0 or an empty cell; to choose the label columns, set data.columns: {labels: [NAME, …]}';
  throw new ThawError(
    'DataInvalid',
    `${file}:${line}: found "${values[position]}" in the column "${header[position]}"; ${expected}`,
  );
}

/** Returns the multi-hot columns, unless another column contains the labels. */
function flagColumns({ header, rows }: CsvRows, { columns = {}, group }: FlagOptions): number[] {
  if (columns.label !== undefined || header.some((name) => /^labels?$/i.test(name.trim()))) return [];
  const used = new Set([...Object.values(columns), group, 'id']);
  const isFree = (name: string): boolean =>
    name !== '' && !used.has(name) && !isNamedLike(name, 'path', 'text', 'split', 'group', 'start', 'end');
  const cells = header.map(() => ({ crosses: 0, filled: 0, odd: 0 }));
  for (const { values } of rows) {
    for (const [index, count] of cells.entries()) {
      const value = (values[index] ?? '').trim().toLowerCase();
      if (value === '') continue;
      count.filled += 1;
      const flag = booleanIn(value);
      if (flag) count.crosses += 1;
      // Some datasets mark uncertain labels with -1.
      else if (flag === undefined && !/^-1(\.0)?$/.test(value)) count.odd += 1;
    }
  }
  const areFlags = cells.map(({ crosses, filled, odd }) => crosses > 0 && odd <= oddMax * filled);
  const hasLabelColumn = header.some((name, index) => isNamedLike(name, 'label') && !areFlags[index]);
  const found = [...header.keys()].filter((index) => areFlags[index] && isFree(header[index] as string));
  return hasLabelColumn || found.length < 2 ? [] : found;
}

const namedMax = 5;
