// Assigns indices to class names. Names that differ only in Unicode normalization, whitespace or invisible characters
// get the same index.

import { nameKey, unifySpellings } from '@thaw/common/text/same-name.ts';

export class ClassIndices {
  readonly #numbers = new Map<string, number>();
  /** All spellings of each name, by class index. */
  readonly #spellings: Set<string>[] = [];

  get names(): readonly string[] {
    return this.#spellings.map((all) => unifySpellings([...all])[0] as string);
  }

  /** Returns the index of a class. Indices are assigned from 0 in order of first use. */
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

  /** Returns the names that were never assigned an index. */
  unused(names: readonly string[]): string[] {
    return [...new Set(names)].filter((name) => !this.#numbers.has(nameKey(name)));
  }
}
