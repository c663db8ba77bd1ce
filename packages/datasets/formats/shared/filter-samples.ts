// Removes samples from a list after it was read, when only the whole list shows that they cannot be used.

import { CountList } from '@thaw/common/data/columns.ts';
import { type ListedSample, SampleList } from '../../sample-list.ts';

/**
 * Returns the samples that pass a test, with their line numbers and the list's skipped rows. Not for extracted samples,
 * whose digests are stored by position.
 */
export function filterSamples(
  samples: SampleList,
  root: string,
  keeps: (sample: ListedSample, index: number) => boolean,
): SampleList {
  const kept = new SampleList(root);
  let index = 0;
  const next = (): boolean => {
    const sample = samples.at(index) as ListedSample;
    const isKept = keeps(sample, index++);
    if (isKept) kept.push(sample);
    return isKept;
  };
  for (const table of samples.lists) {
    const lines = new CountList();
    for (const line of table.lines) if (next()) lines.push(line);
    kept.lists.push({ ...table, lines });
  }
  while (index < samples.length) next();
  const { annotationClasses, groupColumn, labelForm, searched, missingClasses } = samples;
  Object.assign(kept, { annotationClasses, groupColumn, labelForm, searched, missingClasses });
  for (const id of samples.missing) kept.missing.push(id);
  for (const row of samples.lacking) kept.lacking.push(row);
  return kept;
}
