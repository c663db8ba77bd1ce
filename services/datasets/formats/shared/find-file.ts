// Finds the images or videos that an annotation file refers to. Tools write paths from their own storage, with other
// folders or with a prefix on the file name.

import path from 'node:path';
import { FilesOnDisk } from './files-on-disk.ts';

export interface SearchPaths {
  /** Folders to search, most likely first. */
  readonly folders: readonly string[];
  /** Absolute paths of all candidate files, as a fallback for matching by base name. */
  readonly others: readonly string[];
  /** Extensions to try if a listed name has none. */
  readonly extensions?: ReadonlySet<string>;
}

export class FileFinder {
  readonly #disk: FilesOnDisk;
  readonly #searchPaths: SearchPaths;
  /** The fallback paths by base name; null if the name is ambiguous. */
  #others: Map<string, string | null> | undefined;

  constructor({ folders, others, extensions }: SearchPaths) {
    this.#disk = new FilesOnDisk(extensions);
    this.#searchPaths = { folders: [...new Set(folders)], others };
  }

  /** Returns the file's absolute path, or null. */
  find(name: string): string | null {
    const names = namesOf(name);
    for (const written of names) {
      for (const folder of this.#searchPaths.folders) {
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
    for (const file of this.#searchPaths.others) {
      const name = path.basename(file);
      this.#others.set(name, this.#others.has(name) ? null : file);
    }
    return this.#others;
  }
}

/**
 * Returns the names to try: the path as written, its base name, and the base name without Label Studio's upload prefix.
 */
function namesOf(name: string): string[] {
  const written = name.replaceAll('\\', '/');
  const last = written.slice(written.lastIndexOf('/') + 1);
  const plain = [written, last, last.replace(/^[0-9a-f]{8}-/, '')];
  return [...new Set([...plain, ...plain.map(decoded)])].filter((one) => one !== '');
}

/** Decodes URL percent-escapes. */
function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
