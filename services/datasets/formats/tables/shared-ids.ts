// Handles ids and groups that several samples of a list share, such as the number of a customer beside each of his
// letters. Such samples lie in one set, as those of a column "group" do.

import path from 'node:path';
import type { CountList, TextList } from '@thaw/common/data/columns.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import { SampleList } from '../../sample-list.ts';

interface From {
  readonly file: string;
  /** Folder that paths start from. */
  readonly root: string;
  /** Line of each sample in the list. */
  readonly lines: CountList;
  /** What each sample is known by in its list, where others begin in its line before it; else empty. */
  readonly places: TextList;
  /** Name of the column that the ids come from. */
  readonly column: string;
}

/**
 * The samples under names of their own, with their ids as groups, where ids come more than once; else the same samples.
 */
export function withOwnIds(samples: SampleList, { file, root, lines, places, column }: From): SampleList {
  if (!mayRepeat(samples.ids) || new Set(samples.ids).size === samples.length) return samples;
  const named = new SampleList(root);
  named.groupColumn = samples.groupColumn ?? column;
  named.regionNames = samples.regionNames;
  for (const id of samples.missing) named.missing.push(id);
  for (const row of samples.lacking) named.lacking.push(row);
  let place = 0;
  for (const sample of samples) {
    const { stretch, offset, likelyGroup = sample.id } = sample;
    const isInList = sample.file === file || offset !== undefined;
    const inList = `${path.basename(file)}:${places.at(place) || lines.at(place)}`;
    const own = isInList ? inList : path.relative(root, sample.file);
    const id = stretch ? `${own} ${stretch.start}-${stretch.end ?? ''}` : own;
    named.push({ ...sample, id, likelyGroup });
    place += 1;
  }
  return named;
}

/** Tells the groups of texts that stand in the list itself, which no file of their own tells apart. */
export function tellGroupsOfTexts(samples: SampleList): void {
  if (samples.groupColumn === undefined) return;
  const known = new Set<string>();
  for (const { likelyGroup } of samples) {
    if (likelyGroup === undefined) continue;
    if (known.has(likelyGroup)) {
      samples.alike = `of the column "${samples.groupColumn}"`;
      return;
    }
    known.add(likelyGroup);
  }
}
