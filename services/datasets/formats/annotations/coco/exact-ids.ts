// Reads COCO ids without losing precision. Hashes and database keys can have 64 bits, but a JavaScript number holds
// only 53.

import type { JsonScanner } from './json-scanner.ts';

/** Returns an id exactly as written in the file. */
export function idIn(json: JsonScanner, start: number, end: number): string {
  const written = json.slice(start, end);
  return /^-?\d+$/.test(written) ? written : String(json.parse(start, end, 'an id'));
}

interface ParseOptions {
  /** The field that has the id. */
  readonly key: string;
  /** Name of the object in errors. */
  readonly what: string;
  /** Whether to follow the legacy data rules (version 3 or earlier). */
  readonly isAsBefore: boolean;
}

/** Parses an object that has an id. */
export function parseWithId(
  json: JsonScanner,
  start: number,
  end: number,
  { key, what, isAsBefore }: ParseOptions,
): unknown {
  const value = json.parse(start, end, what) as object | null;
  const id = typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;
  if (isAsBefore || typeof id !== 'number' || Number.isSafeInteger(id)) return value;
  let exact: unknown = id;
  json.eachField(start, (name, nameEnd, from, to) => {
    if (json.slice(name, nameEnd) === `"${key}"`) exact = idIn(json, from, to);
  });
  return { ...value, [key]: exact };
}
