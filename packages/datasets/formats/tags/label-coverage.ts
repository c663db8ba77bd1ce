// Rejects a table of 0/1 columns that lacks one of the labels. Its samples would all count as negatives for that label.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { indexByName } from '@thaw/common/text/same-name.ts';
import type { SampleListing } from '../../sample-list.ts';

interface RequiredLabels {
  readonly labels: readonly string[];
  /** Where these labels occur, such as "the model". */
  readonly owner: string;
  /** The table, for the message. */
  readonly location: string;
}

const namedMax = 5;

/** Throws DataInvalid. A table that lists each sample's labels by name always passes. */
export function requireLabelColumns(
  { samples, labelColumns }: Pick<SampleListing, 'samples' | 'labelColumns'>,
  { labels, owner, location }: RequiredLabels,
): void {
  if (!labelColumns) return;
  // A class list may have replaced the column names.
  const indexOf = indexByName([...labelColumns, ...samples.annotationClasses]);
  const absent = labels.filter((label) => indexOf(label) < 0).map((label) => `"${label}"`);
  if (absent.length === 0) return;
  const found = `found no 0/1 column for ${listText(absent, namedMax)} of ${owner}`;
  const expected = 'expected a column with values for each label, because a missing label is not a negative';
  throw new ThawError('DataInvalid', `${location}: ${found}; ${expected}`);
}
