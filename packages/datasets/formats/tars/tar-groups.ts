// Groups the samples of tars by a field of their JSON files, so that clips of one video stay in one split.

import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { SampleList } from '../../sample-list.ts';
import { noGrouping } from '../../splits/likely-groups.ts';
import { columnKey, commonColumnNames, groupColumnNames } from '../tables/column-names.ts';
import type { Sidecar } from './tar-labels.ts';

export interface TarGroupOptions {
  readonly of: Pick<SampleFiles, 'hasTimeRanges' | 'sourceOf'>;
  /** The job's `data.split.group`: the name of a field, with or without the prefix "json.". */
  readonly group?: string | undefined;
}

/** The fields that identify the source of a clip, by priority. */
const sourceFields = [...commonColumnNames('group').flat(), ...groupColumnNames, 'videourl', 'sourceurl', 'url'];

/** Returns the field that the job names; undefined if it names none. */
export function namedGroup({ group }: TarGroupOptions): string | undefined {
  return group === noGrouping ? undefined : group?.replace(/^json\./, '');
}

/** Returns the group field of a tar: the one that the job names, or else one that identifies the source of clips. */
export function groupField(sidecars: readonly (readonly Sidecar[])[], options: TarGroupOptions): string | undefined {
  const named = namedGroup(options);
  if (named === undefined && !options.of.hasTimeRanges) return undefined;
  const names = new Set<string>();
  for (const files of sidecars) for (const { fields = {} } of files) for (const name in fields) names.add(name);
  const byKey = new Map(Array.from(names, (name) => [columnKey(name), name]));
  return (named === undefined ? sourceFields : [columnKey(named)]).flatMap((key) => byKey.get(key) ?? [])[0];
}

/** Returns a sample's value of the group field; empty if it has none. */
export function groupOf(sidecars: readonly Sidecar[], field: string): string {
  const value = sidecars.find(({ fields }) => fields && field in fields)?.fields?.[field];
  return typeof value === 'string' || typeof value === 'number' ? String(value).trim() : '';
}

/** Fewer groups cannot fill three splits. */
const groupsMin = 3;

/** Whether the inferred field keeps more clips together than their names do. */
export function isCoarserThanNames(samples: SampleList, { of }: TarGroupOptions): boolean {
  const [byField, byName] = [new Set<string>(), new Set<string>()];
  for (const { id, likelyGroup } of samples) {
    byField.add(likelyGroup ?? id);
    byName.add(of.sourceOf?.(id) ?? id);
  }
  return byField.size >= groupsMin && byField.size < byName.size;
}
