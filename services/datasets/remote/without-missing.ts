// Removes samples whose remote files do not exist, so that they are reported like missing local files.

import { CountList } from '@thaw/common/data/columns.ts';
import { SampleList } from '../sample-list.ts';

interface RemoteLookup {
  /** Base URL of most files. */
  readonly root: string;
  isThere(file: string): boolean;
}

/** Returns a list with the absent files moved to `missing`, or the same list if all files exist. */
export function withoutMissing(listed: SampleList, { root, isThere }: RemoteLookup): SampleList {
  const indices = Uint32Array.from({ length: listed.length }, (_, index) => index);
  const missing = new Set(indices.filter((index) => !isThere(listed.files.at(index) as string)));
  if (missing.size === 0) return listed;
  const remaining = new SampleList(root);
  remaining.groupColumn = listed.groupColumn;
  remaining.annotationClasses = listed.annotationClasses;
  remaining.searched = root;
  remaining.labelForm = listed.labelForm;
  remaining.lacking.push(...listed.lacking);
  const [list] = listed.lists;
  const lines = new CountList();
  let index = 0;
  for (const sample of listed) {
    if (missing.has(index)) remaining.missing.push(sample.id);
    else {
      remaining.push(sample);
      lines.push(list?.lines.at(index) ?? 0);
    }
    index += 1;
  }
  if (list) remaining.lists.push({ ...list, lines });
  return remaining;
}
