// Infers groups if the job specifies none: from a group column, from a person in the path, from the source video of clips,
// or from the format's reader. Samples of a group are correlated, so training on some and testing on others inflates metrics.

import type { Column } from '@thaw/common/data/columns.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { ListedSample, SampleList } from '../sample-list.ts';
import { namedSources } from './source-names.ts';
import { leadersOf } from './split-duplicates.ts';
import { mapColumn } from './units.ts';

/** Value of `spec.data.split.group` that makes every file a group of its own. */
export const noGrouping = 'path';

export interface LikelyGroups {
  /** The origin of the groups, as a phrase that follows "groups" in a message: `from the column "patient"`. */
  readonly what: string;
  /** The column that defines the groups, if any. */
  readonly column?: string;
  /** Whether a group has the same name in another dataset. False if it is named by a position or a folder of frames. */
  readonly hasOwnNames: boolean;
  /** Returns the name of a sample's group; undefined if it has none. */
  of(sample: ListedSample): string | undefined;
}

/** Returns the inferred groups; null if there is no evidence, or if no two samples belong together. */
export function likelyGroups(samples: SampleList, files: GroupedFiles): LikelyGroups | null {
  const listed = listedGroups(samples, files);
  if (listed && samples.groupColumn !== undefined) return listed;
  const finer = listed ?? videoGroups(samples, files);
  const sourceOf = hasFileNames(samples, files) ? namedSources(samples) : null;
  if (!sourceOf) return finer;
  let example: string | undefined;
  for (let index = 0; example === undefined; index++) example = sourceOf(samples.at(index) as ListedSample);
  return {
    what: `of people or recordings (based on names such as "${example}")`,
    hasOwnNames: true,
    of: (sample) => sourceOf(sample) ?? finer?.of(sample) ?? sample.group,
  };
}

type GroupedFiles = Pick<SampleFiles, 'sourceOf' | 'canBeInline'>;

/** False for texts that a table contains. */
export function hasFileNames({ offsets }: SampleList, { canBeInline }: GroupedFiles): boolean {
  return !canBeInline || offsets.length === 0;
}

function listedGroups(samples: SampleList, { sourceOf }: GroupedFiles): LikelyGroups | null {
  // The readers of videos take groups from a field, and the others from positions unless there is a column.
  const hasOwnNames = samples.groupColumn !== undefined || sourceOf !== undefined;
  if (samples.likelyGroupSource !== undefined)
    return { what: samples.likelyGroupSource, hasOwnNames, of: ({ likelyGroup }) => likelyGroup };
  if (samples.groupColumn !== undefined) {
    const column = samples.groupColumn;
    const groups = { what: `from the column "${column}"`, column, hasOwnNames, of: joinedByFile(samples) };
    if (hasMultiFileGroup(samples, groups)) return groups;
  }
  return null;
}

function videoGroups(samples: SampleList, { sourceOf }: GroupedFiles): LikelyGroups | null {
  if (!sourceOf) return null;
  const nameOf = (sample: ListedSample): string => samples.nameOf(sample);
  let example = '';
  const of = (sample: ListedSample): string | undefined => sourceOf(nameOf(sample)) ?? sample.group;
  for (const sample of samples)
    if (example === '' && sourceOf(nameOf(sample)) !== null) example = nameOf(sample).replace(/^.*\//, '');
  const groups = { what: `of clips from the same video (based on names such as "${example}")`, hasOwnNames: true, of };
  return example !== '' && hasMultiFileGroup(samples, groups, nameOf) ? groups : null;
}

/** Merges groups that share a file, for tables with several time ranges per file. */
function joinedByFile(samples: SampleList): LikelyGroups['of'] {
  if (!samples.timeRanges) return ({ likelyGroup }) => likelyGroup;
  const grouped = [...samples].flatMap(({ file, likelyGroup }) => (likelyGroup ? [[file, likelyGroup] as const] : []));
  const leaders = leadersOf(
    grouped,
    ([file]) => file,
    ([, name]) => name,
  );
  const groupByFile = new Map(grouped);
  return ({ file, group }) => {
    const name = groupByFile.get(file);
    return name === undefined ? group : (leaders.get(name) ?? name);
  };
}

/** Whether any group spans two files. `fileOf` returns a sample's file. */
function hasMultiFileGroup(
  samples: SampleList,
  groups: LikelyGroups,
  fileOf = ({ file }: ListedSample): string => file,
): boolean {
  const files = new Map<string, string>();
  for (const sample of samples) {
    const group = groups.of(sample);
    if (group === undefined) continue;
    const first = files.get(group) ?? fileOf(sample);
    // Time ranges of one file are always grouped anyway.
    if (first !== fileOf(sample)) return true;
    files.set(group, first);
  }
  return false;
}

/** Returns a lazy view of the samples in which the inferred group replaces each `group`. */
export function regrouped(samples: Column<ListedSample>, groups: LikelyGroups): Column<ListedSample> {
  return mapColumn(samples, (sample) => {
    const { group: _group, ...rest } = sample;
    const group = groups.of(sample);
    return group === undefined ? rest : { ...rest, group };
  });
}
