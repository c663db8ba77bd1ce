// Flattens a Label Studio task to a row of its data and annotations, like Label Studio's own CSV export.

import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import type { KnownFields } from '../accounting/input-ledger.ts';
import { accountForTask, isSubmitted, type TaskPosition } from '../label-studio/account-task.ts';

/** The Label Studio controls that label a whole sample. */
const controls = ['choices', 'rating', 'number'];

/** Sentinel label of an unannotated task. An annotation without labels is a different empty array. */
export const unannotated: readonly never[] = [];

/**
 * Returns a task's columns: its data fields, one column per control, and "label" for the only result (an empty array if
 * the task is unannotated). Other objects are returned unchanged.
 */
export function taskColumns(task: Fields): Fields {
  const { data, annotations } = task;
  if (!isFields(data) || !Array.isArray(annotations)) return task;
  const done = annotations.find(isSubmitted);
  if (!isFields(done)) return { ...data, label: unannotated };
  const results: unknown = done.result;
  const labels = (Array.isArray(results) ? results : []).flatMap((result: unknown) => {
    const { from_name: name, type, value } = isFields(result) ? result : {};
    const isLabel = typeof type === 'string' && controls.includes(type) && isFields(value);
    return isLabel ? [[String(name), value[type]] as const] : [];
  });
  const byName = Object.fromEntries(labels);
  const [only = [], ...others] = Object.values(byName);
  return { ...data, ...byName, label: others.length === 0 ? only : byName };
}

/** Accounts for the parts of a task that are not among its columns. */
export function accountForChoices(task: Fields, data: KnownFields, position: TaskPosition): void {
  position.ledger.useFields(Object(task.data), data, position.location);
  accountForTask(task, ({ type }) => controls.includes(String(type)), position);
}
