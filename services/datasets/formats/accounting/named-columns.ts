// Accounts for `data.columns`: each name that a job specifies is used, or else is reported.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { SampleReadOptions } from '../sample-format.ts';

export type ColumnRole = keyof ColumnNames;

/** Returns the fields of `data.columns` that a table of samples uses for a task. */
export function tableRoles({ of, labels }: SampleReadOptions): ColumnRole[] {
  const hasLabels = !labelRules(labels).isUnlabeled;
  const roles: readonly (readonly [boolean | undefined, ...ColumnRole[]])[] = [
    [true, 'path', 'split'],
    [hasLabels, 'label', 'labels', 'separator'],
    [of.canBeInline, 'text'],
    [of.canBeInline && hasLabels, 'textPair'],
    [of.hasTimeRanges, 'start', 'end'],
  ];
  return roles.flatMap(([applies, ...names]) => (applies ? names : []));
}

interface ChosenFormat {
  readonly title: string;
  /** The fields of `data.columns` that the format uses. */
  readonly roles: readonly ColumnRole[];
  /** The dataset's path or URL, and the job field that specifies it. */
  readonly location: string;
  readonly field: string;
  /** Relative paths of tables in the dataset that the format does not read. */
  readonly tables?: readonly string[];
}

const tablesNamedMax = 3;

/**
 * Warns about the fields of `data.columns` that a format does not use. Throws DataInvalid if the format has no columns
 * but the dataset has tables, because the job then expects other labels than it would get.
 */
export function unusedColumnWarnings(
  { title, roles, location, field, tables = [] }: ChosenFormat,
  { columns = {}, mayLackNamed, dataRules }: Pick<SampleReadOptions, 'columns' | 'mayLackNamed' | 'dataRules'>,
): string[] {
  const unused = Object.entries(columns).flatMap(([role, name]) =>
    name === undefined || roles.some((one) => one === role) ? [] : [role],
  );
  if (unused.length === 0 || mayLackNamed) return [];
  const names = unused.map((role) => `data.columns.${role}`).join(', ');
  if (roles.length > 0 || tables.length === 0 || field !== 'spec.data.source' || dataRules !== undefined)
    return [`not used: ${names}, because this task reads ${location} as ${title}`];
  const found = `${location} is read as ${title}, which has no columns`;
  const remedy = `no column of ${listText(tables, tablesNamedMax)} names its files; set data.source to the table, or remove data.columns`;
  throw new ThawError('DataInvalid', `spec.data.columns: ${found}; ${remedy}`);
}
