// Chooses among folders whose files have the same names, such as train/ and test/, or images/ and masks/. The choice
// holds for the whole table, so a missing file is never replaced by its namesake in the other folder.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { splitInName } from '../shared/split-names.ts';

/** The files that each row may refer to. */
type Candidates = readonly (readonly string[])[];

/** Returns the candidates without those in rejected folders. `split` is the split that the table is named after. */
export function inChosenFolders(rows: Candidates, split: SplitName | undefined): Candidates {
  const inSplit = split ? withoutOtherSplits(rows, split) : rows;
  if (!inSplit.some(({ length }) => length > 1)) return inSplit;
  const rejected = rejectedFolders(inSplit, '', split);
  const isChosen = (file: string): boolean => {
    for (let end = 0; end >= 0; end = file.indexOf('/', end + 1))
      if (rejected.has(file.slice(0, end + 1))) return false;
    return true;
  };
  return inSplit.map((files) => files.filter(isChosen));
}

/** Returns a function that gives the split of a file's outermost folder that is named after one. */
function folderSplits(): (file: string) => SplitName | undefined {
  const known = new Map<string, SplitName | undefined>();
  return (file) => {
    const folder = file.slice(0, file.lastIndexOf('/') + 1);
    if (!known.has(folder))
      known.set(
        folder,
        folder
          .split('/')
          .map((name) => splitInName(name))
          .find(Boolean),
      );
    return known.get(folder);
  };
}

/** Drops the files of other splits if the table's own split has most of its files. */
function withoutOtherSplits(rows: Candidates, split: SplitName): Candidates {
  const splitOf = folderSplits();
  const isInSplit = (file: string): boolean => splitOf(file) === split;
  const found = rows.filter(({ length }) => length > 0);
  if (2 * found.filter((files) => files.some(isInSplit)).length <= found.length) return rows;
  return rows.map((files) =>
    files.every(isInSplit) ? files : files.filter((file) => isInSplit(file) || !splitOf(file)),
  );
}

const mediaFolder = /^(jpeg)?(images?|imgs?|videos?|clips?)\/$/i;
/** A folder with nearly as many matches as another one may be the right one as well. */
const tieMin = 0.9;

/** Returns the folders below `parent` that mostly repeat the names of a more likely folder. Each ends with a slash. */
function rejectedFolders(rows: Candidates, parent: string, split: SplitName | undefined): Set<string> {
  // The empty name stands for the files that are directly in the parent.
  const childOf = (file: string): string => file.slice(parent.length, file.indexOf('/', parent.length) + 1);
  const children = new Map<string, (readonly string[])[]>();
  for (const files of rows)
    for (const child of new Set(files.map(childOf)))
      if (!children.get(child)?.push(files)) children.set(child, [files]);
  const rankOf = (child: string): number =>
    [child === '', split !== undefined && splitInName(child) === split, mediaFolder.test(child), true].indexOf(true);
  const ranks = new Map(Array.from(children, ([child, { length }]) => [child, { rank: rankOf(child), length }]));
  const beats = (one: string, other: string): boolean => {
    const [a, b] = [ranks.get(one), ranks.get(other)];
    return !!a && !!b && (a.rank === b.rank ? b.length < tieMin * a.length : a.rank < b.rank);
  };
  const rejected = new Set<string>();
  for (const [child, matched] of children) {
    if (child === '') continue;
    const beaten = matched.filter((files) => files.some((file) => beats(childOf(file), child)));
    const inside = matched.map((files) => files.filter((file) => childOf(file) === child));
    if (2 * beaten.length > matched.length) rejected.add(parent + child);
    else if (inside.some(({ length }) => length > 1))
      for (const folder of rejectedFolders(inside, parent + child, split)) rejected.add(folder);
  }
  return rejected;
}
