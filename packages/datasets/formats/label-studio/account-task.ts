// Accounts for a task in a Label Studio JSON export.

import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import type { InputLedger, KnownFields } from '../accounting/input-ledger.ts';
import { submittedResults } from './agreed-results.ts';

export interface TaskPosition {
  readonly ledger: InputLedger;
  readonly location: string;
}

export const taskFields: KnownFields = {
  used: ['data', 'annotations', 'completions'],
  metadata: (
    'file_upload drafts predictions total_annotations cancelled_annotations total_predictions comment_count ' +
    'unresolved_comment_count comment_authors comments project updated_by agreement allow_skip state is_labeled overlap'
  ).split(' '),
};

/** Reports the results that the reader does not use. The caller accounts for `data`. */
export function accountForTask(
  task: Fields,
  isUsed: (result: Fields) => boolean,
  { ledger, location }: TaskPosition,
): void {
  ledger.useFields(task, taskFields, location);
  for (const result of submittedResults(task).flat())
    if (!isUsed(result)) ledger.skip({ kind: 'annotation', name: String(result.type), location });
}
