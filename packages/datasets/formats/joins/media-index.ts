// Looks up a dataset's media files by the values of a table. A value is a path, a file name, a name without its
// extension, or an id that the file name extends. Case and Unicode normalization do not matter.

import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { looseKey } from '../shared/file-spellings.ts';
import { uploadedName } from '../shared/find-file.ts';

/**
 * How file names derive from values. `times`: ID_000010_000020.mp4, a clip that was trimmed from the video ID.
 * `prefix`: v_ID.mp4 or 007.jpg, with a word before an id or zeros before a number.
 */
const namings = ['name', 'times', 'prefix'] as const;
export type Naming = (typeof namings)[number];

const none: readonly string[] = [];

/** Returns the keys under which a file is found, given its name without the extension. */
const keysOf: Readonly<Record<Naming, (stem: string) => readonly string[]>> = {
  name: (stem) => [stem],
  times(stem) {
    const last = timeOffset(stem, stem.length);
    if (last < 0) return none;
    const first = timeOffset(stem, last);
    if (first < 0) return [stem.slice(0, last)];
    // Of two numbers with different widths, the first may be the end of the id.
    return last - first === stem.length - last ? [stem.slice(0, first)] : [stem.slice(0, first), stem.slice(0, last)];
  },
  // Any row numbers would match names such as img_7.jpg.
  prefix: (stem) => [withoutZeros(stem.replace(/^[a-z]+[_-](?!\d+$)/, ''))],
};

/** Returns the offset of the underscore before a number that ends at `end`; -1 if there is none after an id. */
function timeOffset(stem: string, end: number): number {
  const offset = stem.lastIndexOf('_', end - 1);
  return offset > 0 && /^\d+(\.\d+)?$/.test(stem.slice(offset + 1, end)) ? offset : -1;
}

export class MediaIndex {
  /** Relative paths, without the slash that marks a folder of frames. */
  readonly files: string[] = [];
  readonly #extensions: ReadonlySet<string>;
  #areFrameFolders = false;
  readonly #byKey = new Map<string, Map<string, string | string[]>>();
  #stems: readonly string[] | undefined;
  #folderNames: ReadonlySet<string> | undefined;

  constructor(files: Iterable<string>, extensions: ReadonlySet<string>) {
    this.#extensions = extensions;
    for (const file of files) {
      this.#areFrameFolders ||= isFrameFolder(file);
      if (isFrameFolder(file)) this.files.push(file.slice(0, -1));
      else if (this.#extensionOf(file) !== '') this.files.push(file);
    }
  }

  /** Returns the path of a sample as listings write it. A dataset has either videos or folders of frames. */
  listedPath(file: string): string {
    return this.#areFrameFolders ? `${file}/` : file;
  }

  /** Whether a file has the extension of a listed value. A folder of frames may be listed by its video's name. */
  hasExtensionOf(file: string, value: string): boolean {
    const extension = this.#extensionOf(value);
    return extension === '' || this.#areFrameFolders || this.#extensionOf(file) === extension;
  }

  /** Returns those values that are the name of a file. For a few values, this is faster than building an index. */
  namesAmong(values: readonly string[]): string[] {
    const wanted = new Set(values.map((value) => this.#stemOf(value)));
    const found = new Set(this.#allStems().filter((stem) => wanted.has(stem)));
    return values.filter((value) => found.has(this.#stemOf(value)));
  }

  /** Returns the namings in the order in which to try them for a sample of a table's values. */
  namingsFor(values: readonly string[]): readonly Naming[] {
    return this.namesAmong(values).length > 0 ? namings : ['times', 'prefix', 'name'];
  }

  /** Returns the files that the last component of a value names, in any folder. */
  named(value: string, naming: Naming): readonly string[] {
    const stem = this.#stemOf(value);
    const found = this.#index(naming, keysOf[naming]).get(naming === 'prefix' ? withoutZeros(stem) : stem);
    return listOf(found);
  }

  /** Returns the files that Label Studio would store under this name. */
  uploadedAs(name: string): readonly string[] {
    return listOf(this.#index('upload', (stem) => [uploadedName(stem)]).get(uploadedName(this.#stemOf(name))));
  }

  /** Whether a value names a file under any naming. */
  has(value: string): boolean {
    return namings.some((naming) => this.named(value, naming).length > 0);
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
    const stem = this.#stemOf(file);
    const start = this.#stemOf(value).length + 1;
    const next = stem.indexOf('_', start);
    return next < 0 ? [Number(stem.slice(start))] : [Number(stem.slice(start, next)), Number(stem.slice(next + 1))];
  }

  /** Returns the lowercase extension of a media file's name; empty for any other name. */
  #extensionOf(name: string): string {
    const dot = name.lastIndexOf('.');
    const extension = dot < 0 ? '' : name.slice(dot).toLowerCase();
    return this.#extensions.has(extension) ? extension : '';
  }

  #allStems(): readonly string[] {
    this.#stems ??= this.files.map((file) => this.#stemOf(file));
    return this.#stems;
  }

  #stemOf(listed: string): string {
    const value = isFrameFolder(listed) ? listed.slice(0, -1) : listed;
    const start = Math.max(value.lastIndexOf('/'), value.lastIndexOf('\\')) + 1;
    return looseKey(value.slice(start, value.length - this.#extensionOf(value).length));
  }

  #index(name: string, keys: (stem: string, file: string) => readonly string[]) {
    const known = this.#byKey.get(name);
    if (known) return known;
    // Nearly all keys have one file, and an array for each would double the memory.
    const index = new Map<string, string | string[]>();
    for (const [i, stem] of this.#allStems().entries()) {
      const file = this.files[i] as string;
      for (const key of keys(stem, file)) {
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
  // A final slash marks a folder of frames.
  const end = file.lastIndexOf('/', file.length - 2);
  return end < 0 ? '' : file.slice(file.lastIndexOf('/', end - 1) + 1, end);
}

function withoutZeros(id: string): string {
  return id.replace(/^0+(?=\d+$)/, '');
}

function listOf(found: string | readonly string[] | undefined): readonly string[] {
  return typeof found === 'string' ? [found] : (found ?? none);
}
