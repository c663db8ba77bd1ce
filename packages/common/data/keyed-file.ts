// An append-only cache file that any number of processes can share. Each line has a key, a space and a JSON value. A
// file that cannot be read or written only costs time.

import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

/** Keys must not contain whitespace. The file is read once, on first use, so later entries of others are not seen. */
export class KeyedFile<Value> {
  readonly #file: string;
  readonly #isReadOnly: boolean;
  #entries: Map<string, string> | undefined;

  /** With `isReadOnly`, new entries are stored only in memory. */
  constructor(file: string, { isReadOnly = false } = {}) {
    this.#file = file;
    this.#isReadOnly = isReadOnly;
  }

  /** Returns the key's latest value; undefined if it is missing or damaged. */
  get(key: string): Value | undefined {
    this.#entries ??= readEntries(this.#file);
    const json = this.#entries.get(key);
    try {
      return json === undefined ? undefined : JSON.parse(json);
    } catch {
      return undefined;
    }
  }

  set(key: string, value: Value): void {
    const json = JSON.stringify(value);
    this.#entries ??= readEntries(this.#file);
    this.#entries.set(key, json);
    if (this.#isReadOnly) return;
    try {
      mkdirSync(path.dirname(this.#file), { recursive: true });
      appendFileSync(this.#file, `${key} ${json}\n`);
    } catch {
      // If the disk is full or read-only, the next process recomputes the entry.
    }
  }
}

function readEntries(file: string): Map<string, string> {
  try {
    // A last line without a line ending is truncated, even if it parses.
    const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
    return new Map(lines.map((line) => line.split(/ (.*)/s, 2) as [string, string]));
  } catch {
    return new Map();
  }
}
