// Handles ids that several rows share, such as a customer number on each of the customer's letters. These samples stay
// in one split, like samples with the same "group" value.

import path from 'node:path';
import type { TextList } from '@thaw/common/data/columns.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import { SampleList, type SourceTable } from '../../sample-list.ts';

interface IdSource {
  /** The folder that paths are relative to. */
  readonly root: string;
  /** For each sample, "LINE.N" if it is the Nth JSON object on its line; empty if it is the first. */
  readonly locations: TextList;
  /** Name of the column that the ids come from. */
  readonly column: string;
}

/**
 * If ids repeat, returns the samples with unique ids and the original ids as groups. Otherwise returns them unchanged.
 */
export function withUniqueIds(samples: SampleList, { root, locations, column }: IdSource): SampleList {
  if (!mayRepeat(samples.ids) || new Set(samples.ids).size === samples.length) return samples;
  const table = samples.lists[0] as SourceTable;
  const { file, lines } = table;
  const named = new SampleList(root);
  named.lists.push(table);
  named.searched = samples.searched;
  named.groupColumn = samples.groupColumn ?? column;
  named.annotationClasses = samples.annotationClasses;
  for (const id of samples.missing) named.missing.push(id);
  for (const row of samples.lacking) named.lacking.push(row);
  let index = 0;
  for (const sample of samples) {
    const { timeRange, offset, likelyGroup = sample.id } = sample;
    const isInline = sample.file === file || offset !== undefined;
    const rowId = `${path.basename(file)}:${locations.at(index) || lines.at(index)}`;
    const baseId = isInline ? rowId : path.relative(root, sample.file);
    const id = timeRange ? `${baseId} ${timeRange.start}-${timeRange.end ?? ''}` : baseId;
    named.push({ ...sample, id, likelyGroup });
    index += 1;
  }
  return named;
}

/**
 * Records that inline texts are grouped by a column, if any value repeats. Such texts have no file names to group by.
 */
export function describeTextGroups(samples: SampleList): void {
  if (samples.groupColumn === undefined) return;
  const known = new Set<string>();
  for (const { likelyGroup } of samples) {
    if (likelyGroup === undefined) continue;
    if (known.has(likelyGroup)) {
      samples.likelyGroupSource = `from the column "${samples.groupColumn}"`;
      return;
    }
    known.add(likelyGroup);
  }
}
