// A bucket's objects as folders. Names and ETags are packed, so a million objects take about 80 MB.

import { TextList } from '@thaw/common/data/columns.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { ListedObject } from '@thaw/fetching/list-objects.ts';
import type { Entry } from './storage.ts';

export type ObjectFacts = Omit<ListedObject, 'path'>;

export class ObjectFolder {
  readonly #folders = new Map<string, ObjectFolder>();
  readonly #names = new TextList();
  readonly #etags = new TextList();
  readonly #sizes: number[] = [];
  /** The files in byte order of their names, and the position of the last one that was found in that order. */
  #order: Uint32Array | undefined;
  #position = -1;
  #byName: Map<string, number> | undefined;

  add({ path, bytes, etag }: ListedObject): void {
    const end = path.lastIndexOf('/');
    const folder = end < 0 ? this : this.make(path.slice(0, end));
    folder.#names.push(path.slice(end + 1));
    folder.#etags.push(etag);
    folder.#sizes.push(bytes);
    [folder.#order, folder.#byName] = [undefined, undefined];
  }

  /** Returns the folder at a relative path, which is created if needed. */
  make(path: string): ObjectFolder {
    return path.split('/').reduce<ObjectFolder>((above, name) => {
      const folder = above.#folders.get(name) ?? new ObjectFolder();
      above.#folders.set(name, folder);
      return folder;
    }, this);
  }

  folderAt(path: string): ObjectFolder | undefined {
    let folder: ObjectFolder | undefined = this;
    for (const name of path === '' ? [] : path.split('/')) folder = folder ? folder.#folders.get(name) : undefined;
    return folder;
  }

  fileAt(path: string): ObjectFacts | undefined {
    const end = path.lastIndexOf('/');
    const folder = this.folderAt(path.slice(0, Math.max(0, end)));
    const index = folder ? folder.#indexOf(path.slice(end + 1)) : -1;
    return folder && index >= 0
      ? { bytes: folder.#sizes[index] as number, etag: folder.#etags.at(index) as string }
      : undefined;
  }

  /** In byte order. */
  entries(): Entry[] {
    const files = Array.from(this.#sorted(), (index) => ({ name: this.#names.at(index) as string, isFolder: false }));
    if (this.#folders.size === 0) return files;
    const folders = Array.from(this.#folders.keys(), (name) => ({ name, isFolder: true }));
    return [...files, ...folders].sort((a, b) => compareNames(a.name, b.name));
  }

  #sorted(): Uint32Array {
    this.#order ??= this.#names.order();
    return this.#order;
  }

  /** Class folders are read in order and need no index. Tables name their files in any order. */
  #indexOf(name: string): number {
    const next = this.#sorted()[this.#position + 1];
    if (next !== undefined && this.#names.at(next) === name) {
      this.#position += 1;
      return next;
    }
    this.#byName ??= new Map(Array.from(this.#names, (one, index) => [one, index]));
    return this.#byName.get(name) ?? -1;
  }
}
