// Reads a table as the job would, to suggest a group column and report unusable samples.

import { resolveSplit } from '@thaw/common/job/resolve.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { missingText } from './formats/tables/missing.ts';
import { readSampleTable } from './formats/tables/sample-table.ts';
import type { SampleList } from './sample-list.ts';
import { assignSplits } from './splits/assign-splits.ts';

interface GuessedGroup {
  /** The column to group by, if grouping leaves samples for every split. */
  readonly group?: string | undefined;
  /** A sentence about unusable samples; absent if there are none. */
  readonly missing?: string | undefined;
  /** Whether most files have several rows, which suggests action segments in long videos. */
  readonly hasSegments: boolean;
}

/** Throws DataInvalid for an invalid table. */
export async function guessGroup(
  file: string,
  { task, columns }: { readonly task: TaskName; readonly columns: ColumnNames | undefined },
): Promise<GuessedGroup> {
  const [of, { labels }] = [modalityOf(task), objectiveOf(task)];
  const { samples } = await readSampleTable(file, 'spec.data.source', { of, labels, columns, mayMiss: true });
  samples.mergeEquivalentNames();
  const isComplete = samples.missing.length + samples.lacking.length === 0;
  const missing = isComplete ? undefined : missingText(samples);
  const { groupColumn } = assignSplits(samples, { split: resolveSplit({}), of, labels });
  // A job that names the column would skip samples that have no value in it.
  const isFilled = Array.from(samples, ({ likelyGroup }) => likelyGroup).every((group) => group !== undefined);
  return { group: isFilled ? groupColumn : undefined, missing, hasSegments: haveSegments(samples) };
}

function haveSegments(samples: SampleList): boolean {
  const rows = new Map<string, number>();
  if (samples.stretches) for (const file of samples.files) rows.set(file, (rows.get(file) ?? 0) + 1);
  return [...rows.values()].filter((count) => count > 1).length > rows.size / 2;
}
