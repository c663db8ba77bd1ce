// Finds a listed file under the name that it has on disk: a list written on Windows or a Mac has other separators,
// letter case or accents, or leaves the extension out. A file with exactly the listed name is always taken.

import { readdirSync } from 'node:fs';
import path from 'node:path';
import { nameKey } from '@thaw/common/text/same-name.ts';

interface Folder {
  readonly names: ReadonlySet<string>;
  /** Names on disk by what they have in common with other spellings; null where two names share it. */
  alike(): ReadonlyMap<string, string | null>;
  /** The same for names without their extension. */
  unended(): ReadonlyMap<string, string | null>;
}

/**
 * Finds files and remembers the folders that it has listed. It works synchronously, because a long list would otherwise
 * wait for each of its rows.
 */
export class FilesOnDisk {
  readonly #folders = new Map<string, Folder | null>();
  readonly #extensions: ReadonlySet<string>;

  /** `extensions`: those that a listed name may lack. */
  constructor(extensions: ReadonlySet<string> = new Set()) {
    this.#extensions = extensions;
  }

  /** The file's path on disk; null where there is none, or where two may be meant. */
  find(file: string): string | null {
    const above = path.dirname(file);
    if (above === file) return file;
    const name = path.basename(file);
    const folder = this.#folder(above);
    if (folder?.names.has(name)) return file;
    if (folder) {
      const key = looseKey(name);
      const alike = folder.alike().get(key);
      return inFolder(above, alike === undefined ? folder.unended().get(key) : alike);
    }
    const found = this.find(above);
    return found === null || found === above ? null : this.find(path.join(found, name));
  }

  #folder(place: string): Folder | null {
    const known = this.#folders.get(place);
    if (known !== undefined) return known;
    const folder = listed(place, this.#extensions);
    this.#folders.set(place, folder);
    return folder;
  }
}

/** The entries of a folder; null where there is none. */
function listed(place: string, extensions: ReadonlySet<string>): Folder | null {
  try {
    const names = readdirSync(place);
    return {
      names: new Set(names),
      alike: once(() => byKey(names, looseKey)),
      unended: once(() => {
        const ended = names.filter((name) => extensions.has(path.extname(name).toLowerCase()));
        return byKey(ended, (name) => looseKey(path.parse(name).name));
      }),
    };
  } catch {
    return null;
  }
}

function once<Made>(make: () => Made): () => Made {
  let made: Made | undefined;
  return () => {
    made ??= make();
    return made;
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

function looseKey(name: string): string {
  return nameKey(name).toLowerCase();
}

function inFolder(folder: string, name: string | null | undefined): string | null {
  return name ? path.join(folder, name) : null;
}
