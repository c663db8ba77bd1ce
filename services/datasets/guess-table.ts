// Infers the task of a table, and which columns contain the samples and the labels.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { FilesOnDisk } from './formats/shared/files-on-disk.ts';
import { columnKey, commonColumnNames } from './formats/tables/column-names.ts';
import { readRows } from './formats/tables/csv-rows.ts';
import { isUnlabeled } from './formats/tables/missing.ts';
import { defaultPairColumns } from './formats/tables/text-pairs.ts';
import { guessTags } from './guess-tags.ts';

type ClassTask = 'imageClassification' | 'videoClassification' | 'textClassification';

/** The multi-label counterpart of each classification task. */
const taggings = {
  imageClassification: 'imageTagging',
  videoClassification: 'videoTagging',
  textClassification: 'textTagging',
} as const satisfies Record<ClassTask, TaskName>;

interface GuessedTable {
  readonly task: ClassTask | (typeof taggings)[ClassTask];
  readonly samples: number;
  readonly classes: number;
  /** Whether each sample is a text pair. */
  readonly arePairs: boolean;
  /** The column names, if they are not the defaults. */
  readonly columns?: ColumnNames;
}

interface Column {
  readonly name: string;
  readonly values: readonly string[];
  readonly distinct: number;
}

/** Throws DataInvalid if the table has no sample column or no label column. */
export async function guessTable(file: string, field: string): Promise<GuessedTable> {
  const of = modalityOf('textClassification');
  const { header, rows } = await readRows({ file, field, encoding: undefined, of });
  const all = [...rows];
  const columns = header.map((name, index): Column => {
    // Ignore empty cells, including those below the table if one column is longer than the others.
    const values = all.map((row) => row.values[index] ?? '').filter((value) => value !== '');
    return { name, values, distinct: new Set(values).size };
  });
  const folder = path.dirname(file);
  const task = (['imageClassification', 'videoClassification'] as const).find((one) =>
    columns.some(containsFilesOf(one, folder)),
  );
  const pair = task ? undefined : defaultPairColumns(header)?.map((index) => columns[index] as Column);
  const samples = task
    ? columns.find(containsFilesOf(task, folder))
    : (pair?.[0] ?? columns.toSorted((a, b) => characterCount(b) - characterCount(a))[0]);
  const sampleRole = task ? 'path' : 'text';
  const tagging = taggings[task ?? 'textClassification'];
  const named = { [sampleRole]: samples?.name };
  const tagged = pair ? null : guessTags({ header, rows: all }, { file, field, task: tagging, columns: named });
  if (tagged) {
    const { label, samples: count, classes } = tagged;
    const isUsual = samples?.name === sampleRole && label === undefined;
    return {
      task: tagging,
      arePairs: false,
      samples: count,
      classes,
      ...(!isUsual && { columns: { ...named, ...(label && { label }) } }),
    };
  }
  // A class has several samples, so a column of mostly unique values is not a label.
  const labels = columns
    .filter(
      (column) =>
        ![samples, pair?.[1]].includes(column) && column.distinct > 1 && 2 * column.distinct <= column.values.length,
    )
    .toSorted((a, b) => a.distinct - b.distinct);
  const labelColumns = commonColumnNames('label').map((names) =>
    labels.find(({ name }) => names.includes(columnKey(name))),
  );
  const label = labelColumns.find((column) => column !== undefined) ?? labels[0];
  if (!samples || !label) {
    const found = `found columns ${header.join(', ')}`;
    throw new ThawError(
      'DataInvalid',
      `${file}: ${found}; expected a column of texts or files, and a column of labels`,
    );
  }
  const index = header.indexOf(label.name);
  const unlabeled = all.filter((row) => isUnlabeled(row, { label: index })).length;
  const isUsual = samples.name === sampleRole && label.name === 'label' && !pair;
  const textPair = pair?.[1]?.name;
  return {
    arePairs: pair !== undefined,
    ...{ task: task ?? 'textClassification', samples: samples.values.length - unlabeled, classes: label.distinct },
    ...(!isUsual && {
      columns: { [sampleRole]: samples.name, ...(textPair !== undefined && { textPair }), label: label.name },
    }),
  };
}

/** Number of extensionless names to look up on disk. */
const lookupsMax = 8;

/**
 * Whether a column contains file paths for a task, judging by their extensions or by the files in the table's folder.
 */
function containsFilesOf(
  task: 'imageClassification' | 'videoClassification',
  folder: string,
): (column: Column) => boolean {
  const { extensions } = modalityOf(task);
  const isNamed = (name: string): boolean => extensions.has(path.extname(name).toLowerCase());
  const onDisk = new FilesOnDisk(extensions);
  const isThere = (name: string): boolean => name !== '' && isNamed(onDisk.find(path.resolve(folder, name)) ?? '');
  return ({ values }) =>
    values.length > 0 && (values.every(isNamed) || values.slice(0, lookupsMax).every((value) => isThere(value)));
}

function characterCount({ values }: Column): number {
  return values.reduce((sum, value) => sum + value.length, 0);
}
