// Finds the pictures or videos that a list names. Tools write names of their own storage, with folders that are elsewhere
// or with letters put before the name.

import path from 'node:path';
import { FilesOnDisk } from './tables/files-on-disk.ts';

export interface SearchedPlaces {
  /** Folders in which the files may lie, the most likely first. */
  readonly folders: readonly string[];
  /** Absolute paths of all such files, for those that are in none of the folders. */
  readonly others: readonly string[];
  /** Extensions that a listed name may lack; none where absent. */
  readonly extensions?: ReadonlySet<string>;
}

export class FileFinder {
  readonly #disk: FilesOnDisk;
  readonly #places: SearchedPlaces;
  /** Paths of these files by their names; null where two have the same. */
  #others: Map<string, string | null> | undefined;

  constructor({ folders, others, extensions }: SearchedPlaces) {
    this.#disk = new FilesOnDisk(extensions);
    this.#places = { folders: [...new Set(folders)], others };
  }

  /** The file's absolute path; null where there is none. */
  find(name: string): string | null {
    const names = namesOf(name);
    for (const written of names) {
      for (const folder of this.#places.folders) {
        const found = this.#disk.find(path.resolve(folder, written));
        if (found !== null) return found;
      }
    }
    const others = this.#byName();
    return names.map((written) => others.get(written)).find((found) => typeof found === 'string') ?? null;
  }

  #byName(): Map<string, string | null> {
    if (this.#others) return this.#others;
    this.#others = new Map();
    for (const file of this.#places.others) {
      const name = path.basename(file);
      this.#others.set(name, this.#others.has(name) ? null : file);
    }
    return this.#others;
  }
}

/**
 * Names under which a file may be found: as it is written, its last part, and that without the letters that Label
 * Studio puts before uploads.
 */
function namesOf(name: string): string[] {
  const written = name.replaceAll('\\', '/');
  const last = written.slice(written.lastIndexOf('/') + 1);
  const plain = [written, last, last.replace(/^[0-9a-f]{8}-/, '')];
  return [...new Set([...plain, ...plain.map(decoded)])].filter((one) => one !== '');
}

/** The name without the escapes that it has as part of an address. */
function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
