// Looks up a dataset's media files by the values of a table. A value is a path, a file name, a name without its
// extension, or an id that the file name extends. Case and Unicode normalization do not matter.

import { nameKey } from '@thaw/common/text/same-name.ts';

/**
 * How file names derive from values. `times`: ID_000010_000020.mp4, a clip that was trimmed from the video ID.
 * `prefix`: v_ID.mp4 or img_007.jpg, with a word or zeros before the id.
 */
export const namings = ['name', 'times', 'prefix'] as const;
export type Naming = (typeof namings)[number];

const timeSuffix = /^(.+?)_(\d+(?:\.\d+)?)(?:_(\d+(?:\.\d+)?))?$/;
const none: readonly string[] = [];

/** Returns the keys under which a file is found, given its name without the extension. */
const keysOf: Readonly<Record<Naming, (stem: string) => readonly string[]>> = {
  name: (stem) => [stem],
  times(stem) {
    const [, id, start, end] = timeSuffix.exec(stem) ?? [];
    // The first number may be the end of the id.
    return id === undefined ? none : end === undefined ? [id] : [id, `${id}_${start}`];
  },
  prefix: (stem) => [withoutZeros(stem.replace(/^[a-z]+([_-]|(?=\d+$))/, ''))],
};

export class MediaIndex {
  /** Relative paths. */
  readonly files: string[] = [];
  readonly #extensions: ReadonlySet<string>;
  readonly #byKey = new Map<string, Map<string, string | string[]>>();
  #folderNames: ReadonlySet<string> | undefined;

  constructor(files: Iterable<string>, extensions: ReadonlySet<string>) {
    this.#extensions = extensions;
    for (const file of files) if (this.extensionOf(file) !== '') this.files.push(file);
  }

  /** Returns the files that the last component of a value names, in any folder. */
  named(value: string, naming: Naming): readonly string[] {
    const stem = this.#stemOf(value);
    const found = this.#index(naming, keysOf[naming]).get(naming === 'prefix' ? withoutZeros(stem) : stem);
    return listOf(found);
  }

  /** Returns the files with this name that are directly in a folder with this name. */
  inFolder(folder: string, value: string): readonly string[] {
    const index = this.#index('folder', (stem, file) => [`${looseKey(folderNameOf(file))}/${stem}`]);
    return listOf(index.get(`${looseKey(folder)}/${this.#stemOf(value)}`));
  }

  /** Whether media files are directly in a folder with this name. */
  hasFolder(name: string): boolean {
    this.#folderNames ??= new Set(Array.from(new Set(this.files.map(folderNameOf)), looseKey));
    return this.#folderNames.has(looseKey(name));
  }

  /** Returns the times that a file's name adds to a value. */
  timesIn(file: string, value: string): number[] {
    return this.#stemOf(file)
      .slice(this.#stemOf(value).length + 1)
      .split('_')
      .map(Number);
  }

  /** Returns the lowercase extension of a media file's name; empty for any other name. */
  extensionOf(name: string): string {
    const dot = name.lastIndexOf('.');
    const extension = dot < 0 ? '' : name.slice(dot).toLowerCase();
    return this.#extensions.has(extension) ? extension : '';
  }

  #stemOf(value: string): string {
    const start = Math.max(value.lastIndexOf('/'), value.lastIndexOf('\\')) + 1;
    return looseKey(value.slice(start, value.length - this.extensionOf(value).length));
  }

  #index(name: string, keys: (stem: string, file: string) => readonly string[]) {
    const known = this.#byKey.get(name);
    if (known) return known;
    // Nearly all keys have one file, and an array for each would double the memory.
    const index = new Map<string, string | string[]>();
    for (const file of this.files) {
      for (const key of keys(this.#stemOf(file), file)) {
        const others = index.get(key);
        if (Array.isArray(others)) others.push(file);
        else index.set(key, others === undefined ? file : [others, file]);
      }
    }
    this.#byKey.set(name, index);
    return index;
  }
}

/** Returns the name of the folder that directly contains a file; empty if the path has none. */
export function folderNameOf(file: string): string {
  const end = file.lastIndexOf('/');
  return end < 0 ? '' : file.slice(file.lastIndexOf('/', end - 1) + 1, end);
}

export function looseKey(name: string): string {
  return (/^[!-~]*$/.test(name) ? name : nameKey(name)).toLowerCase();
}

function withoutZeros(id: string): string {
  return id.replace(/^0+(?=\d+$)/, '');
}

function listOf(found: string | readonly string[] | undefined): readonly string[] {
  return typeof found === 'string' ? [found] : (found ?? none);
}
