// Finds the pictures that lists of sets mean. Some lists have paths, which begin in a folder of the tool's own, and
// some have bare names. Pictures of equal names, such as frames of several videos, are told apart by their folders.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';

interface Said {
  /** Undefined for a list that is no set, and where several lists of bare names disagree. */
  readonly set: SplitName | undefined;
  /** Whether the list names the picture with its folder. */
  readonly hasFolder: boolean;
  readonly isTorn: boolean;
}

export class ListedNames {
  readonly #said = new Map<string, Said>();
  /** Pictures by their names, and by their names with one folder. */
  readonly #byName = new Map<string, string[]>();

  constructor(pictures: readonly string[]) {
    for (const picture of pictures) {
      const parts = partsOf(picture);
      for (const key of new Set([parts.slice(-2).join('/'), parts.at(-1) as string])) {
        const found = this.#byName.get(key);
        if (found) found.push(picture);
        else this.#byName.set(key, [picture]);
      }
    }
  }

  /** Adds a line of a list about the pictures of a folder. */
  add(line: string, { folder, set }: { readonly folder: string; readonly set: SplitName | undefined }): void {
    const parts = partsOf(line);
    const below = (key: string): string[] => {
      const found = this.#byName.get(key) ?? [];
      return folder === '' ? found : found.filter((picture) => picture.startsWith(`${folder}/`));
    };
    const near = parts.length > 1 ? longest(parts, below(parts.slice(-2).join('/'))) : [];
    const alike = near.length > 0 ? near : below(parts.at(-1) ?? '');
    // A path that leads to no folder here may still mean the only picture of its name.
    if (parts.length > 1 && alike.length > 1 && near.length === 0) return;
    for (const picture of alike) {
      const before = this.#said.get(picture);
      const hasFolder = near.length > 0;
      if (before?.hasFolder && !hasFolder) continue;
      const isOther = before?.set !== undefined && set !== undefined && before.set !== set;
      const isTorn = alike.length > 1 && (isOther || before?.isTorn === true);
      this.#said.set(picture, { hasFolder, isTorn, set: isTorn ? undefined : (set ?? before?.set) });
    }
  }

  /** What the lists say of a picture; undefined where none names it. */
  get(picture: string): Said | undefined {
    return this.#said.get(picture);
  }
}

/** The pictures whose paths have the longest common end with a line. */
function longest(line: readonly string[], pictures: readonly string[]): string[] {
  if (pictures.length < 2) return [...pictures];
  const lengths = pictures.map((picture) => {
    const parts = partsOf(picture);
    let length = 0;
    while (length < Math.min(line.length, parts.length) && line.at(-1 - length) === parts.at(-1 - length)) length += 1;
    return length;
  });
  const most = Math.max(...lengths);
  return pictures.filter((_, i) => lengths[i] === most);
}

/** The folders and the name of a picture, without its extension, which some lists leave out. */
function partsOf(file: string): string[] {
  const parts = nameKey(file.replaceAll('\\', '/')).split('/');
  const name = (parts.pop() ?? '').replace(/\.(jpe?g?|jfif|png|bmp|tiff?|webp|gif|hei[cf]|hif|avif)$/i, '');
  return [...parts.filter((part) => part !== '' && part !== '.' && part !== '..'), name];
}
