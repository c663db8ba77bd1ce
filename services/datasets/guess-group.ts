// Reads a list as a job would that names its columns, to say what the job should keep together and what it would miss.

import { resolveSplit } from '@thaw/common/job/resolve.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { readCsvList } from './formats/tables/csv-list.ts';
import { missingText } from './formats/tables/missing.ts';
import type { SampleList } from './sample-list.ts';
import { divideSamples } from './splits/divide-samples.ts';

interface GuessedGroup {
  /** The column whose values lie in one set each, where that leaves samples for every set. */
  readonly group?: string | undefined;
  /** Samples that cannot be used, as a sentence; absent where there are none. */
  readonly missing?: string | undefined;
  /** Whether most files have several rows, as where somebody has marked what happens in long videos. */
  readonly hasMoments: boolean;
}

/** Throws DataInvalid for a list with a mistake. */
export async function guessGroup(
  file: string,
  { task, columns }: { readonly task: TaskName; readonly columns: ColumnNames | undefined },
): Promise<GuessedGroup> {
  const [of, { labels }] = [modalityOf(task), objectiveOf(task)];
  const { samples } = await readCsvList(file, 'spec.data.source', { of, labels, columns, mayMiss: true });
  samples.useOneSpelling();
  const isWhole = samples.missing.length + samples.lacking.length === 0;
  const missing = isWhole ? undefined : missingText(samples);
  const { groupColumn } = divideSamples(samples, { split: resolveSplit({}), of, labels });
  // A job that names the column would leave out samples without a value in it.
  const isFilled = Array.from(samples, ({ likelyGroup }) => likelyGroup).every((group) => group !== undefined);
  return { group: isFilled ? groupColumn : undefined, missing, hasMoments: haveMoments(samples) };
}

function haveMoments(samples: SampleList): boolean {
  const rows = new Map<string, number>();
  if (samples.stretches) for (const file of samples.files) rows.set(file, (rows.get(file) ?? 0) + 1);
  return [...rows.values()].filter((count) => count > 1).length > rows.size / 2;
}
