// Detects tables that are clearly multi-label: several labels per cell, one column per label, or several rows per file.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { InputLedger } from '../formats/accounting/input-ledger.ts';
import { isNamedLike, isTimeColumn } from '../formats/tables/column-names.ts';
import { findColumns } from '../formats/tables/table-columns.ts';
import { type CsvRows, firstRows } from '../formats/tables/table-rows.ts';
import { withLabelColumn } from '../formats/tags/flag-columns.ts';
import { taggedRows } from '../formats/tags/tagged-rows.ts';

interface TableOptions {
  readonly file: string;
  readonly field: string;
  readonly task: TaskName;
  /** The column with the samples. */
  readonly columns: ColumnNames;
}

export interface GuessedTags {
  /** Name of the label column, if it is not a common one. */
  readonly label?: string;
}

/** Minimum number of 0/1 columns that indicates multi-label data; two could be a class and a note. */
const flagsMin = 3;

/**
 * Returns null unless the table is clearly multi-label.
 */
export function guessTags(list: CsvRows, of: TableOptions): GuessedTags | null {
  const { columns = of.columns, ...labelled } = withLabelColumn(list, { ...of, needsPositives: true });
  const flags = list.header.length - labelled.header.length + 1;
  // Roboflow's multi-label export has this name.
  if (flags > 1) return flags >= flagsMin || path.basename(of.file) === '_classes.csv' ? {} : null;
  if (columns.label !== undefined || list.header.some((name) => isNamedLike(name, 'label')))
    return multiLabelColumn(list, { ...of, columns });
  const others = list.header.filter(
    (name) => name !== '' && !isTimeColumn(name) && !Object.values(columns).includes(name),
  );
  const found = others.flatMap((label) => {
    const counted = multiLabelColumn(list, { ...of, columns: { ...columns, label } });
    return counted ? [{ label }] : [];
  });
  return found.length === 1 ? (found[0] ?? null) : null;
}

/** Counts the labels of a multi-label column; null for any other column. */
function multiLabelColumn(list: CsvRows, of: TableOptions): GuessedTags | null {
  try {
    const { most, combinations, label, classes } = countTags(list, of);
    // Names such as "Lyon, France" yield more parts than combinations; real labels have at least as many combinations.
    const areLists = firstRows(list.rows, 200).some(({ structures }) => structures?.has(label));
    return most > 1 && (areLists || classes <= combinations) ? {} : null;
  } catch (thrown) {
    if (thrown instanceof ThawError) return null;
    throw thrown;
  }
}

function countTags(list: CsvRows, { file, field, task, columns }: TableOptions) {
  const known = findColumns(list, { file, field, of: modalityOf(task), named: columns });
  const [all, combinations] = [new Set<string>(), new Set<string>()];
  let most = 0;
  for (const { values } of taggedRows(list, known, { file, ledger: new InputLedger({ skipsRows: true }) }).rows) {
    const cell = values[known.label as number] ?? '';
    if (cell === '') continue;
    const tags = JSON.parse(cell) as readonly string[];
    most = Math.max(most, tags.length);
    combinations.add(cell);
    for (const tag of tags) all.add(tag);
  }
  return { classes: all.size, most, combinations: combinations.size, label: known.label as number };
}
