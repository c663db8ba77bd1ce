// Reads the split and group fields of NER and question-answering records.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { noGrouping } from '../../splits/likely-groups.ts';
import type { ReaderOptions, SampleReadOptions } from '../sample-format.ts';
import { isEmptyValue } from '../shared/cell-values.ts';
import { splitNamed } from '../shared/split-names.ts';
import { areExceptions } from '../shared/typical.ts';

export interface RecordRoles {
  readonly split?: unknown;
  readonly group?: string | undefined;
}

type RoleOptions = Pick<SampleReadOptions, 'columns' | 'group'>;

/** Returns the names of the split field and of the group field, if the job sets one. */
export function roleFields({ columns, group }: RoleOptions): readonly [split: string, ...group: string[]] {
  return [columns?.split ?? 'split', ...(group === undefined || group === noGrouping ? [] : [group])];
}

export function rolesOf(record: Fields, options: RoleOptions): RecordRoles {
  const [split, group] = roleFields(options).map((name) => (isEmptyValue(record[name]) ? undefined : record[name]));
  return { ...(split !== undefined && { split }), ...(group !== undefined && { group: String(group) }) };
}

/**
 * Returns a function from a record to its split. The field is used if nearly every record names a split, and is
 * reported otherwise. A few records without a split are reported and trained on. A field with one value has no effect.
 */
export function recordSplits(
  records: readonly RecordRoles[],
  location: string,
  options: ReaderOptions,
): (record: RecordRoles) => SplitName | undefined {
  const [name] = roleFields(options);
  const splitOf = ({ split }: RecordRoles) => (typeof split === 'string' ? splitNamed(split) : undefined);
  const splits = new Set(records.map(splitOf));
  const areNamed = !splits.has(undefined);
  const odd = records.filter((record) => splitOf(record) === undefined);
  if (splits.size - Number(!areNamed) > 1 && areExceptions(odd.length, records.length)) {
    options.ledger.describe({ splits: `the field "${name}"` });
    const remedy = 'records without train, validation or test are used for training';
    for (const { split: value } of odd) options.ledger.skip({ kind: 'field', name, location, value, remedy });
    return (record) => splitOf(record) ?? 'train';
  }
  const values = records.flatMap(({ split }) => (split === undefined ? [] : [split]));
  if (values.length > 0) {
    const remedy = 'to define the splits, every record must have train, validation or test';
    options.ledger.skip({
      kind: 'field',
      name,
      location,
      value: values[0],
      count: values.length,
      remedy,
      isMetadata: areNamed,
    });
  }
  return () => undefined;
}
