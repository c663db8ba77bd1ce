// Accounts for a task in a Label Studio JSON export, of which readers use the first submitted annotation.

import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import type { InputLedger, KnownFields } from '../accounting/input-ledger.ts';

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

/** Reports further annotations, and the results that the reader does not use. The caller accounts for `data`. */
export function accountForTask(
  task: Fields,
  isUsed: (result: Fields) => boolean,
  { ledger, location }: TaskPosition,
): void {
  ledger.useFields(task, taskFields, location);
  const [first, ...others] = [task.annotations ?? task.completions].flat().filter(isSubmitted);
  if (others.length > 0) {
    const remedy = 'only the first submitted annotation of a task is read';
    ledger.skip({ kind: 'annotation', name: 'additional', location, count: others.length, remedy });
  }
  for (const result of [first?.result].flat().filter(isFields))
    if (!isUsed(result)) ledger.skip({ kind: 'annotation', name: String(result.type), location });
}

export function isSubmitted(annotation: unknown): annotation is Fields {
  return isFields(annotation) && annotation.was_cancelled !== true;
}
