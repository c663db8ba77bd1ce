// Matches names that look identical but differ in Unicode normalization, no-break spaces or trailing spaces.

/** Invisible characters: soft hyphen, zero-width space, bidirectional controls, word joiner. */
const invisible = /[\u00AD\u200B\u200E\u200F\u202A-\u202E\u2060\u2066-\u2069]/g;

/** A key that is equal for names that look the same: NFC, with whitespace collapsed and trimmed. */
export function nameKey(name: string): string {
  return name.normalize('NFC').replace(invisible, '').replace(/\s+/g, ' ').trim();
}

/**
 * Unifies the spellings of each name. A name with only one spelling is unchanged, so digests derived from it stay
 * stable; otherwise its key is used.
 */
export function unifySpellings(names: readonly string[]): string[] {
  const spellings = new Map<string, string>();
  const keys = new Map<string, string>();
  for (const name of names) {
    if (keys.has(name)) continue;
    const key = nameKey(name);
    keys.set(name, key);
    spellings.set(key, spellings.has(key) ? key : name);
  }
  return names.map((name) => spellings.get(keys.get(name) as string) as string);
}

/** Returns a lookup from name to index, or -1. An exact match takes precedence. */
export function indexByName(names: readonly string[]): (name: string) => number {
  const indices = new Map([...names.entries()].reverse().map(([index, name]) => [nameKey(name), index]));
  for (const [index, name] of names.entries()) indices.set(name, index);
  return (name) => indices.get(name) ?? indices.get(nameKey(name)) ?? -1;
}
