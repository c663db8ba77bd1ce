// An LRU cache of file descriptors. A large dataset has more cache files than a process may keep open.

import { closeSync, openSync } from 'node:fs';

const openFilesMax = 64;

export interface OpenFiles {
  /** Returns a read-only descriptor, valid until the next call. */
  open(name: string): number;
  close(): void;
}

export function openFiles(): OpenFiles {
  const files = new Map<string, number>();
  const close = (name: string): void => {
    closeSync(files.get(name) as number);
    files.delete(name);
  };
  return {
    open(name: string): number {
      const file = files.get(name) ?? openSync(name, 'r');
      // Reinserting keeps the map ordered from least to most recently used.
      files.delete(name);
      files.set(name, file);
      const [oldest] = files.keys();
      if (files.size > openFilesMax && oldest !== undefined) close(oldest);
      return file;
    },
    close(): void {
      for (const name of [...files.keys()]) close(name);
    },
  };
}
