// Matches the lines of split files to images. A line is either a bare name or a path with a tool-specific prefix.
// Images with the same name, such as frames of different videos, are distinguished by their folders.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';

interface SplitEntry {
  /** Undefined if the file is not named after a split, or if several files with bare names disagree. */
  readonly set: SplitName | undefined;
  /** Whether the line includes the image's folder. */
  readonly hasFolder: boolean;
  /** Whether several images share the listed name and split files disagree about its split. */
  readonly isAmbiguous: boolean;
}

export class ListedNames {
  readonly #entries = new Map<string, SplitEntry>();
  /** Images keyed by name, and by parent folder plus name. */
  readonly #byName = new Map<string, string[]>();

  constructor(images: readonly string[]) {
    for (const image of images) {
      const parts = partsOf(image);
      for (const key of new Set([parts.slice(-2).join('/'), parts.at(-1) as string])) {
        const found = this.#byName.get(key);
        if (found) found.push(image);
        else this.#byName.set(key, [image]);
      }
    }
  }

  /** Adds one line of a split file that covers the images in `folder`. */
  add(line: string, { folder, set }: { readonly folder: string; readonly set: SplitName | undefined }): void {
    const parts = partsOf(line);
    const below = (key: string): string[] => {
      const found = this.#byName.get(key) ?? [];
      return folder === '' ? found : found.filter((image) => image.startsWith(`${folder}/`));
    };
    const folderMatches = parts.length > 1 ? longest(parts, below(parts.slice(-2).join('/'))) : [];
    const candidates = folderMatches.length > 0 ? folderMatches : below(parts.at(-1) ?? '');
    // A path whose folder does not exist here still matches if only one image has that name.
    if (parts.length > 1 && candidates.length > 1 && folderMatches.length === 0) return;
    for (const image of candidates) {
      const before = this.#entries.get(image);
      const hasFolder = folderMatches.length > 0;
      if (before?.hasFolder && !hasFolder) continue;
      const isConflict = before?.set !== undefined && set !== undefined && before.set !== set;
      const isAmbiguous = candidates.length > 1 && (isConflict || before?.isAmbiguous === true);
      this.#entries.set(image, { hasFolder, isAmbiguous, set: isAmbiguous ? undefined : (set ?? before?.set) });
    }
  }

  /** Returns an image's entry; undefined if no split file lists the image. */
  get(image: string): SplitEntry | undefined {
    return this.#entries.get(image);
  }
}

/** Returns the images whose paths share the longest suffix with a line. */
function longest(line: readonly string[], images: readonly string[]): string[] {
  if (images.length < 2) return [...images];
  const lengths = images.map((image) => {
    const parts = partsOf(image);
    let length = 0;
    while (length < Math.min(line.length, parts.length) && line.at(-1 - length) === parts.at(-1 - length)) length += 1;
    return length;
  });
  const most = Math.max(...lengths);
  return images.filter((_, i) => lengths[i] === most);
}

/** Returns the components of an image path, without the extension, which some split files omit. */
function partsOf(file: string): string[] {
  const parts = nameKey(file.replaceAll('\\', '/')).split('/');
  const name = (parts.pop() ?? '').replace(/\.(jpe?g?|jfif|png|bmp|tiff?|webp|gif|hei[cf]|hif|avif)$/i, '');
  return [...parts.filter((part) => part !== '' && part !== '.' && part !== '..'), name];
}
