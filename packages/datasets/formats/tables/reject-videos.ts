// Explains a table of videos in a job whose task reads images. The videos would otherwise be called missing or corrupt.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { isSampleFile } from '../data-path.ts';
import type { ListedFiles, ListingTable } from '../joins/listed-files.ts';
import type { SampleReadOptions } from '../sample-format.ts';
import { firstRows } from './table-rows.ts';

/** The remedy for numeric labels of videos. */
export const noVideoRegression =
  'Thaw does not support regression on videos; to classify them instead, add a column with ranges of the numbers';

const probedRows = 20;
const videoFiles = { extensions: clipModality.extensions };

/** Throws NotSupported if the first rows all name videos. */
export function rejectVideos(
  { rows, file, column, dataset }: ListingTable,
  files: ListedFiles,
  { of, labels }: Pick<SampleReadOptions, 'of' | 'labels'>,
): void {
  if (of.hasTimeRanges || of.canBeInline) return;
  const head = firstRows(rows, probedRows);
  const areVideos = head.every((row) => {
    const found = files.find(row);
    const name = found ?? row.values[column] ?? '';
    if (isSampleFile(of, name)) return false;
    return isSampleFile(videoFiles, name) || (found === null && dataset.names(name, videoFiles));
  });
  if (head.length === 0 || !areVideos) return;
  const { stored } = labelRules(labels);
  const task = stored === 'classSet' ? 'videoTagging' : 'videoClassification';
  const remedy = stored === 'number' ? noVideoRegression : `this task reads images, so use task: ${task}`;
  throw new ThawError('NotSupported', `${file}: found videos, such as ${head[0]?.values[column]}; ${remedy}`);
}
