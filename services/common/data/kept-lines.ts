// Keeps facts that took time to find out, a line for each. The list of them is only ever appended to, by any number of processes. Whatever
// goes wrong here costs time only.

import { appendFile, mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';

export class KeptLines {
  readonly #file: string;
  #lines: string[] = [];
  #writing: Promise<void> | null = null;

  constructor(file: string) {
    this.#file = file;
  }

  /** All lines, of which the last may have been cut off. None come where nothing can be read. */
  async read(): Promise<readonly string[]> {
    return (await readFile(this.#file, 'latin1').catch(() => '')).split('\n');
  }

  /** Resolves when the line is written, or cannot be. */
  add(line: string): Promise<void> {
    this.#lines.push(`${line}\n`);
    this.#writing ??= this.#write();
    return this.#writing;
  }

  /** Writes what has gathered while the last lines were written. */
  async #write(): Promise<void> {
    try {
      await mkdir(path.dirname(this.#file), { recursive: true });
      while (this.#lines.length > 0) await appendFile(this.#file, this.#lines.splice(0).join(''));
    } catch {
      // On a full disk, or one that is only read, the next process finds it out again.
    } finally {
      this.#writing = null;
    }
  }
}
