// An append-only cache file with one entry per line, shared by any number of processes. A failure only costs time.

import { appendFile, mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';

export class LineCache {
  readonly #file: string;
  #lines: string[] = [];
  #writing: Promise<void> | null = null;

  constructor(file: string) {
    this.#file = file;
  }

  /** Returns all lines, or none if the file is unreadable. The last line may be truncated. */
  async read(): Promise<readonly string[]> {
    return (await readFile(this.#file, 'latin1').catch(() => '')).split('\n');
  }

  /** Resolves when the line is written, or cannot be. */
  add(line: string): Promise<void> {
    this.#lines.push(`${line}\n`);
    this.#writing ??= this.#write();
    return this.#writing;
  }

  /** Writes the queued lines, including those added during a write. */
  async #write(): Promise<void> {
    try {
      await mkdir(path.dirname(this.#file), { recursive: true });
      while (this.#lines.length > 0) await appendFile(this.#file, this.#lines.splice(0).join(''));
    } catch {
      // If the disk is full or read-only, the next process recomputes the entry.
    } finally {
      this.#writing = null;
    }
  }
}
