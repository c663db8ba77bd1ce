// Joins the groups of a table that has several group columns, such as matches and players, so that a split divides none.

import { listText } from '@thaw/common/text/list-text.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import type { ListedSample, SampleList } from '../sample-list.ts';
import type { LikelyGroups } from './likely-groups.ts';
import { leadersOf } from './split-duplicates.ts';

/** One for each split. */
const groupsMin = 3;
/** The largest share of the samples in one joined group. */
const shareMax = 0.5;

export interface JoinedGroups {
  readonly groups: LikelyGroups | null;
  /** Set if the columns relate too many samples for any split. The groups are then those of the first column. */
  readonly conflict?: string;
}

export function joinedGroups(listed: SampleList, groups: LikelyGroups | null): JoinedGroups {
  if (!groups) return { groups };
  const unitOf = (sample: ListedSample): string => groups.of(sample) ?? `sample ${sample.id}`;
  const [columns, links] = [new Set([listed.groupColumn]), [] as { unit: string; key: string }[]];
  for (const sample of listed) {
    for (const [column, value] of Object.entries(sample.otherGroups ?? {})) {
      columns.add(column);
      links.push({ unit: unitOf(sample), key: `${column}\n${value}` });
    }
  }
  const leaders = leadersOf(
    links,
    ({ key }) => key,
    ({ unit }) => unit,
  );
  if (leaders.size === 0) return { groups };
  const of = (sample: ListedSample): string => leaders.get(unitOf(sample)) ?? unitOf(sample);
  const sizes = new Map<string, number>();
  for (const sample of listed) sizes.set(of(sample), (sizes.get(of(sample)) ?? 0) + 1);
  const largest = [...sizes.values()].reduce((most, size) => Math.max(most, size), 0);
  const names = listText(
    Array.from(columns, (name) => `"${name}"`),
    columns.size,
  );
  if (sizes.size >= groupsMin && largest <= shareMax * listed.length)
    return { groups: { what: `from the columns ${names}`, hasOwnNames: false, of } };
  const found = `the columns ${names} all look like groups, and together they relate ${largest} of ${listed.length} samples`;
  const remedy = `name the one whose values are new at inference, as with \`--set data.split.group=${shellWord(listed.groupColumn ?? '')}\``;
  return { groups, conflict: `${found}, so no split keeps them all intact; ${remedy}` };
}
