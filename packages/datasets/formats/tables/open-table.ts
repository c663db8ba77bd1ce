// Reads the rows of a table of samples and identifies its columns: from the job, from values that name the dataset's
// files, or from common column names.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { isSampleFile } from '../data-path.ts';
import { DatasetFiles } from '../joins/dataset-files.ts';
import { evidentColumns } from '../joins/evident-columns.ts';
import { withFolderLabels } from '../joins/folder-classes.ts';
import type { ReaderOptions } from '../sample-format.ts';
import type { TrainingLabels } from '../shared/minus-one.ts';
import { splitNamed } from '../shared/split-names.ts';
import { withLabelColumn } from '../tags/flag-columns.ts';
import { TagIndices } from '../tags/tag-indices.ts';
import { taggedRows } from '../tags/tagged-rows.ts';
import { hasTimedLabels } from '../tags/timed-labels.ts';
import { withAgreedLabels } from './annotator-rows.ts';
import type { TableColumns } from './column-names.ts';
import { readRows } from './csv-rows.ts';
import type { TableReadOptions } from './list-rows.ts';
import { positionalColumns } from './missing-header.ts';
import { columnOf, findColumns } from './table-columns.ts';
import { type CsvRows, firstRows } from './table-rows.ts';

export interface OpenTable {
  readonly list: CsvRows;
  readonly known: TableColumns;
  /** Null unless the task is multi-label. */
  readonly tags: TagIndices | null;
  /** See `SampleListing`. */
  readonly labelColumns?: readonly string[] | undefined;
  /** Warnings for the user, one sentence each. */
  readonly notices: readonly string[];
}

/**
 * Reads the rows and finds their columns. For multi-label tasks, merges all labels of a sample into one row. Throws
 * SourceNotFound or DataInvalid.
 */
export async function openTable(
  file: string,
  field: string,
  reading: TableReadOptions & ReaderOptions,
): Promise<OpenTable> {
  const { of, group, mayLackNamed, labels, hasPairs, ledger } = reading;
  const { given, named } = await readWithNames(file, field, reading);
  const { areConversations, warnings = [] } = given;
  const options = { mayLackNamed, hasPairs, areConversations, hasLabels: !labelRules(labels).isUnlabeled };
  const find = (list: CsvRows, columns: ColumnNames = named) =>
    findColumns(list, { file, field, of, group, named: columns, ...options });
  if (labelRules(labels).stored !== 'classSet') {
    const known = find(given);
    if (of.hasTimeRanges) rejectTimedLabels(given, known, file);
    const rows = withAgreedLabels(given, known, { file, ledger, stored: labelRules(labels).stored });
    return { list: { ...given, rows }, known, tags: null, notices: warnings };
  }
  const {
    columns,
    labelColumns: names,
    ...list
  } = withLabelColumn(given, { file, columns: named, group, mayLackNamed, ledger });
  const known = find(list, columns);
  const { rows, notices, positions } = taggedRows(list, known, { file, separator: named.separator, ledger });
  const labelColumns = names ?? positions;
  return { list: { ...list, rows }, known, tags: new TagIndices(), labelColumns, notices: [...warnings, ...notices] };
}

/** Returns the rows, and the column names that the job or the values determine. */
export async function readWithNames(file: string, field: string, reading: TableReadOptions & ReaderOptions) {
  const { of, encoding, remote, mayLackNamed, labels, columns = {} } = reading;
  // A job that names columns expects a header, unless it names them by position.
  const { separator: _separator, ...roles } = columns;
  const mayLackHeader =
    mayLackNamed ||
    Object.values(roles)
      .flat()
      .every((name) => /^column \d+$/.test(name ?? ''));
  const isJoined = !remote && !of.canBeInline;
  const dataset = isJoined ? (reading.dataset ?? DatasetFiles.near(file)) : undefined;
  const namesFile = dataset && mayLackHeader ? (value: string) => dataset.names(value, of) : undefined;
  const table = await readRows({ ...reading, file, field, encoding, bytes: remote?.bytes, mayLackHeader, namesFile });
  if (!dataset) return { given: table, named: { ...positionalColumns(table, of), ...columns } };
  // Matching by name needs all rows in memory anyway, so they are parsed only once.
  const hasPaths = firstRows(table.rows, 1).every(({ values }) => values.some((value) => isSampleFile(of, value)));
  const parsed = hasPaths ? table : { ...table, rows: [...table.rows] };
  const needsLabels = table.hasOnlyPaths && labelRules(labels).stored === 'class';
  const given = needsLabels ? withFolderLabels({ ...parsed, file, column: 0, dataset }, reading) : parsed;
  // Names that were specified for another table leave the roles open in a table that lacks them.
  const mayLack = (role: string): boolean =>
    (mayLackNamed && role === 'label') || (role === 'path' && !!(mayLackNamed || table.hasOnlyPaths));
  const stated: ColumnNames = Object.fromEntries(
    Object.entries(columns).filter(
      ([role, name]) => !mayLack(role) || columnOf(String(name), given.header) !== undefined,
    ),
  );
  return {
    given,
    named: { ...positionalColumns(given, of), ...stated, ...evidentColumns(given, { of, dataset, named: stated }) },
  };
}

function rejectTimedLabels(table: CsvRows, { label }: TableColumns, file: string): void {
  if (label === undefined || !hasTimedLabels(table, label)) return;
  const found = `the column "${table.header[label]}" lists actions with their start and end times`;
  throw new ThawError('DataInvalid', `${file}: ${found}; expected one class per row, or task: videoTagging`);
}

/** Returns the labels of the tables' rows, except for rows that a split column holds out. */
export function trainingLabelsOf(tables: readonly OpenTable[]): TrainingLabels {
  const labels = function* (): Generator<string> {
    for (const { list, known } of tables) {
      for (const { values } of list.rows) {
        const [label, split = ''] = [values[known.label ?? -1], values[known.split ?? -1]];
        if (label && (splitNamed(split) ?? 'train') === 'train') yield label;
      }
    }
  };
  const [first] = tables;
  return { labels: { [Symbol.iterator]: labels }, column: first?.list.header[first.known.label ?? -1] ?? '' };
}
