// Recognizes augmented and re-encoded copies by their names, such as take03_flip.mp4 or take03.avi next to take03.mp4.

import type { SampleList } from '../sample-list.ts';

const edits =
  'aug|augment|augmented|augmentation|[hv]?flip|flipped|mirror|mirrored|rot|rotate|rotated|bright|brightness|dark|' +
  'contrast|noise|noisy|blur|blurred|crop|cropped|zoom|zoomed|shift|shifted|shear|jitter|gr[ae]y|resized|scaled|' +
  'reversed|copy|orig|original|compressed|converted|(?:re-?)?encoded|transcoded|[hx]26[45]|hevc|\\d{3,4}p';
const edit = `(?:${edits})(?:[ _-]?\\d+)?`;
/** A Roboflow export has names such as take03_jpg.rf.HASH.jpg. */
const editMarks = new RegExp(`^(?:${edit}[ ._-]+)+|(?:[ ._-]+${edit})+$|_[a-z]{3,4}\\.rf\\.[0-9a-f]{32}$`, 'gi');

/** An unknown suffix marks copies if it is appended to this many different names. */
const originalsMin = 3;

interface Name {
  readonly id: string;
  readonly label: string;
  readonly folder: string;
  /** The file name without its extension. */
  readonly stem: string;
}

/** Returns groups of sample IDs. Each has an original and one of its copies, or copies whose original is not listed. */
export function namedCopies(samples: SampleList): string[][] {
  const names = Array.from(samples, (sample): Name => {
    const name = samples.nameOf(sample).replace(/\/$/, '');
    const start = name.lastIndexOf('/') + 1;
    const stem = name.slice(start).replace(/\.[a-z][a-z0-9]{1,4}$/i, '');
    return { id: sample.id, label: sample.label, folder: name.slice(0, start), stem };
  });
  const originalOf = originalFinder(names);
  const groups: string[][] = [];
  const orphans = new Map<string, string[]>();
  const bySuffix = new Map<string, (readonly [copy: Name, original: Name])[]>();
  for (const name of names) {
    const unmarked = name.stem.replace(editMarks, '');
    const original = originalOf(name, unmarked);
    if (original && original !== name) groups.push([original.id, name.id]);
    // Without a number, the rest may be a class or a prefix that all files have.
    else if (!original && /\d/.test(unmarked)) append(orphans, `${name.label}/${unmarked}`, name.id);
    for (const { index } of name.stem.matchAll(/(?<=[^ ._(-])[ ._(-]/g)) {
      const [stem, suffix] = [name.stem.slice(0, index), name.stem.slice(index).replace(/\d+/g, '0')];
      // cat_1.jpg next to cat.jpg is another photo, and so is "images (1).jpg".
      const shorter = /\d/.test(stem) || /[a-z]/i.test(suffix) ? originalOf(name, stem) : undefined;
      if (shorter) append(bySuffix, suffix, [name, shorter]);
    }
  }
  const recurring = [...bySuffix.values()].filter(
    (pairs) => new Set(pairs.map(([, { stem }]) => stem)).size >= originalsMin,
  );
  return [
    ...groups,
    ...[...orphans.values()].filter(({ length }) => length > 1),
    ...recurring.flat().map((pair) => pair.map(({ id }) => id)),
  ];
}

/**
 * Returns a function that finds the file with a given stem and a copy's label: in the copy's folder, or else in the only
 * folder that has one. Many datasets number the files of each folder from 1.
 */
function originalFinder(names: readonly Name[]): (copy: Name, stem: string) => Name | undefined {
  const byStem = new Map<string, Name[]>();
  for (const name of names) append(byStem, name.stem, name);
  const byPath = new Map<string, Name | null>();
  for (const same of byStem.values()) {
    for (const name of same.length > 1 ? same : []) {
      const [inFolder, inClass] = keysOf(name, name.stem);
      if (byPath.has(inFolder)) continue;
      byPath.set(inFolder, name).set(inClass, byPath.has(inClass) ? null : name);
    }
  }
  return (copy, stem) => {
    const same = byStem.get(stem);
    if (!same) return undefined;
    if (same.length === 1) return same[0]?.label === copy.label ? same[0] : undefined;
    const [inFolder, inClass] = keysOf(copy, stem);
    return byPath.get(inFolder) ?? byPath.get(inClass) ?? undefined;
  };
}

function keysOf({ label, folder }: Name, stem: string): [inFolder: string, inClass: string] {
  return [`${label}\n${folder}\n${stem}`, `${label}\n${stem}`];
}

function append<Value>(lists: Map<string, Value[]>, key: string, value: Value): void {
  const list = lists.get(key);
  if (list) list.push(value);
  else lists.set(key, [value]);
}
