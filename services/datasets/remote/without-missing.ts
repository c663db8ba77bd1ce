// Takes the samples out of a remote list whose files are not where it says, so that they count as missing ones do on a
// disk.

import { CountList } from '@thaw/common/data/columns.ts';
import { SampleList } from '../sample-list.ts';

interface Place {
  /** Address that most of the files are below. */
  readonly root: string;
  isThere(file: string): boolean;
}

/** The list without its missing files, which it names; the same list where all are there. */
export function withoutMissing(listed: SampleList, { root, isThere }: Place): SampleList {
  const places = Uint32Array.from({ length: listed.length }, (_, place) => place);
  const missing = new Set(places.filter((place) => !isThere(listed.files.at(place) as string)));
  if (missing.size === 0) return listed;
  const left = new SampleList(root);
  left.groupColumn = listed.groupColumn;
  left.regionNames = listed.regionNames;
  left.labelForm = listed.labelForm;
  left.lacking.push(...listed.lacking);
  const [list] = listed.lists;
  const lines = new CountList();
  let place = 0;
  for (const sample of listed) {
    if (missing.has(place)) left.missing.push(sample.id);
    else {
      left.push(sample);
      lines.push(list?.lines.at(place) ?? 0);
    }
    place += 1;
  }
  if (list) left.lists.push({ ...list, lines });
  return left;
}
