// Resolves a listed path to its actual spelling. Tables written on Windows or macOS may differ in separators, case or
// Unicode normalization, or omit the extension. An exact match always wins.

import path from 'node:path';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { storageOf } from '../../storage/mounts.ts';
import { once } from './once.ts';

interface Folder {
  readonly names: ReadonlySet<string>;
  /** File names by normalized key; null if the key is ambiguous. */
  byLooseName(): ReadonlyMap<string, string | null>;
  /** File names by normalized key without the extension. */
  byStem(): ReadonlyMap<string, string | null>;
}

/**
 * Finds files and caches folder listings. It is synchronous, because one await per row would slow down large tables.
 */
export class FileSpellings {
  readonly #folders = new Map<string, Folder | null>();
  readonly #extensions: ReadonlySet<string>;

  /** `extensions` are tried if a listed name has none. */
  constructor(extensions: ReadonlySet<string> = new Set()) {
    this.#extensions = extensions;
  }

  /** Returns the actual path; null if the file is missing or the name is ambiguous. */
  find(file: string): string | null {
    const above = path.dirname(file);
    if (above === file) return file;
    const name = path.basename(file);
    const folder = this.#folder(above);
    if (folder?.names.has(name)) return file;
    if (folder) {
      const key = looseKey(name);
      const candidates = folder.byLooseName().get(key);
      return inFolder(above, candidates === undefined ? folder.byStem().get(key) : candidates);
    }
    const found = this.find(above);
    return found === null || found === above ? null : this.find(path.join(found, name));
  }

  #folder(location: string): Folder | null {
    const known = this.#folders.get(location);
    if (known !== undefined) return known;
    const folder = listFolder(location, this.#extensions);
    this.#folders.set(location, folder);
    return folder;
  }
}

/** Lists a folder; null if it cannot be read. */
function listFolder(location: string, extensions: ReadonlySet<string>): Folder | null {
  const names = storageOf(location)
    .entriesOf(location)
    ?.map(({ name }) => name);
  if (!names) return null;
  return {
    names: new Set(names),
    byLooseName: once(() => byKey(names, looseKey)),
    byStem: once(() => {
      const withExtension = names.filter((name) => extensions.has(path.extname(name).toLowerCase()));
      return byKey(withExtension, (name) => looseKey(path.parse(name).name));
    }),
  };
}

function byKey(names: readonly string[], keyOf: (name: string) => string): ReadonlyMap<string, string | null> {
  const found = new Map<string, string | null>();
  for (const name of names) {
    const key = keyOf(name);
    found.set(key, found.has(key) ? null : name);
  }
  return found;
}

function inFolder(folder: string, name: string | null | undefined): string | null {
  return name ? path.join(folder, name) : null;
}

export function looseKey(name: string): string {
  return (/^[!-~]*$/.test(name) ? name : nameKey(name)).toLowerCase();
}
