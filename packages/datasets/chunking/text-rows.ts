// Relates a classifier's token sequences to the texts that they were made from. A sequence has its text's ID, and only
// unreadable texts have none.

import { textColumn } from '@thaw/common/data/columns.ts';
import type { DataManifest, SampleColumns } from '@thaw/common/data/manifest.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { perSplit } from '../splits/per-split.ts';

/** Returns the row of each sequence's text. */
export function textRows(texts: SampleColumns, sequences: SampleColumns): Uint32Array {
  let row = 0;
  return Uint32Array.from(sequences.ids, (id) => {
    while (row < texts.ids.length && texts.ids.at(row) !== id) row += 1;
    invariant(row < texts.ids.length, `the sequence ${id} has no text`);
    return row;
  });
}

/** The cached sequences have no groups, because their key does not cover them. */
export function withGroupsOf(texts: DataManifest, sequences: DataManifest): DataManifest {
  const sets = perSplit((set): SampleColumns => {
    const [{ groups }, columns] = [texts.sets[set], sequences.sets[set]];
    if (!groups) return columns;
    return { ...columns, groups: textColumn(textRows(texts.sets[set], columns), (row) => groups.at(row) as string) };
  });
  return { ...sequences, sets };
}
