// Flattens a Label Studio task to a row of its data and annotations, like Label Studio's own CSV export.

import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import type { KnownFields } from '../accounting/input-ledger.ts';
import { accountForTask, type TaskPosition } from '../label-studio/account-task.ts';
import { agreedResults, valueIn } from '../label-studio/agreed-results.ts';
import { tie } from '../shared/votes.ts';

/** The Label Studio controls that label a whole sample. */
const controls = ['choices', 'rating', 'number'];
const isLabel = ({ type, value }: Fields): boolean => controls.includes(String(type)) && isFields(value);

/** Sentinel label of an unannotated task. An annotation without labels is a different empty array. */
export const unannotated: readonly never[] = [];

/**
 * Returns a task's columns: its data fields, one column per control, and "label" for the only result (an empty array if
 * the task is unannotated). Other objects are returned unchanged.
 */
export function taskColumns(task: Fields): Fields {
  const { data, annotations } = task;
  if (!isFields(data) || !Array.isArray(annotations)) return task;
  const agreed = agreedResults(task, isLabel);
  if (!agreed) return { ...data, label: unannotated };
  const labels = [...agreed].flatMap(([name, results]): (readonly [string, unknown])[] =>
    results ? results.map((result) => [name, valueIn(result)[String(result.type)]]) : [[name, tie]],
  );
  const byName = Object.fromEntries(labels);
  const [only = [], ...others] = Object.values(byName);
  return { ...data, ...byName, label: others.length === 0 ? only : byName };
}

/** Accounts for the parts of a task that are not among its columns. */
export function accountForChoices(task: Fields, data: KnownFields, position: TaskPosition): void {
  position.ledger.useFields(Object(task.data), data, position.location);
  accountForTask(task, isLabel, position);
}
