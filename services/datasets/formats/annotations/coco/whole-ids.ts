// Reads COCO's ids with all their digits. They may have 64 bits, as hashes and the keys of databases do, of which a
// number of JavaScript keeps 53.

import type { JsonPieces } from './json-pieces.ts';

/** An id as the file writes it. */
export function idIn(json: JsonPieces, start: number, end: number): string {
  const written = json.slice(start, end);
  return /^-?\d+$/.test(written) ? written : String(json.parse(start, end, 'an id'));
}

interface Parsing {
  /** The field that has the id. */
  readonly key: string;
  /** Name of the piece in errors. */
  readonly what: string;
  /** Whether labels are read as the last release read them. */
  readonly isAsBefore: boolean;
}

/** Parses an object that has an id. */
export function parseWithId(json: JsonPieces, start: number, end: number, { key, what, isAsBefore }: Parsing): unknown {
  const value = json.parse(start, end, what) as object | null;
  const id = typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;
  if (isAsBefore || typeof id !== 'number' || Number.isSafeInteger(id)) return value;
  let whole: unknown = id;
  json.eachField(start, (name, nameEnd, from, to) => {
    if (json.slice(name, nameEnd) === `"${key}"`) whole = idIn(json, from, to);
  });
  return { ...value, [key]: whole };
}
