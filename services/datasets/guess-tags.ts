// Finds out whether the samples of a list have several labels each, where that is certain: several in a cell, a column
// of its own for each label, or several rows for one file.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { findColumns } from './formats/tables/list-columns.ts';
import type { CsvRows } from './formats/tables/list-rows.ts';
import { hasUsualLabel, withLabelColumn } from './formats/tags/flag-columns.ts';
import { taggedRows } from './formats/tags/tagged-rows.ts';

interface ListOfTask {
  readonly file: string;
  readonly field: string;
  readonly task: TaskName;
  /** The column with the samples. */
  readonly columns: ColumnNames;
}

export interface GuessedTags {
  readonly samples: number;
  /** How many labels there are. */
  readonly classes: number;
  /** Name of the column with the labels, where it has no usual one. */
  readonly label?: string;
}

/** Fewest columns of 0 and 1 that are labels for certain; two may as well be a class and a note. */
const flagsMin = 3;

/**
 * Null where samples have one label each, or where that is not certain. Throws DataInvalid for a mistake in columns that
 * are labels for certain.
 */
export function guessTags(list: CsvRows, of: ListOfTask): GuessedTags | null {
  const { columns = of.columns, ...labelled } = withLabelColumn(list, of);
  const flags = list.header.length - labelled.header.length + 1;
  if (flags > 1) return flags >= flagsMin ? countTags(labelled, of) : null;
  if (columns.label !== undefined || hasUsualLabel(list.header)) return severalIn(list, { ...of, columns });
  const others = list.header.filter((name) => name !== '' && !Object.values(columns).includes(name));
  const found = others.flatMap((label) => {
    const counted = severalIn(list, { ...of, columns: { ...columns, label } });
    return counted ? [{ ...counted, label }] : [];
  });
  return found.length === 1 ? (found[0] ?? null) : null;
}

/** The labels of a column; null where it has one in each cell, or something else. */
function severalIn(list: CsvRows, of: ListOfTask): GuessedTags | null {
  try {
    const { most, combinations, ...counted } = countTags(list, of);
    // Names such as "Lyon, France" have more parts than there are names; labels come in many combinations.
    return most > 1 && counted.classes <= combinations ? counted : null;
  } catch (thrown) {
    if (thrown instanceof ThawError) return null;
    throw thrown;
  }
}

function countTags(list: CsvRows, { file, field, task, columns }: ListOfTask) {
  const known = findColumns(list, { file, field, of: modalityOf(task), named: columns });
  const [all, combinations] = [new Set<string>(), new Set<string>()];
  let [samples, most] = [0, 0];
  for (const { values } of taggedRows(list, known, { file }).rows) {
    const cell = values[known.label as number] ?? '';
    if (cell === '') continue;
    const tags = JSON.parse(cell) as readonly string[];
    samples += 1;
    most = Math.max(most, tags.length);
    combinations.add(cell);
    for (const tag of tags) all.add(tag);
  }
  return { samples, classes: all.size, most, combinations: combinations.size };
}
