// Numbers classes that are known by name. Two spellings of one name are one class.

import { nameKey, oneSpelling } from '@thaw/common/text/same-name.ts';

export class ClassNumbers {
  readonly #numbers = new Map<string, number>();
  /** All spellings of each name, by number. */
  readonly #spellings: Set<string>[] = [];

  get names(): readonly string[] {
    return this.#spellings.map((all) => oneSpelling([...all])[0] as string);
  }

  /** Number of a class. Classes are numbered from 0 in the order in which they are first asked for. */
  of(name: string): number {
    const known = this.#numbers.get(name);
    if (known !== undefined) return known;
    const key = nameKey(name);
    const number = this.#numbers.get(key) ?? this.#spellings.length;
    this.#numbers.set(key, number);
    this.#numbers.set(name, number);
    const all = this.#spellings[number] ?? new Set();
    this.#spellings[number] = all.add(name);
    return number;
  }

  /** Returns the names for which no number was ever asked. */
  unused(names: readonly string[]): string[] {
    return [...new Set(names)].filter((name) => !this.#numbers.has(nameKey(name)));
  }
}
