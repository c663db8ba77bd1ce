// Rejects two spellings of one class, and warns about other class names that may be mistakes.

import { isUtf8 } from 'node:buffer';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { LabelColumn } from '../../sample-list.ts';
import { mayBeMissingValue } from '../tables/missing-values.ts';

const namedMax = 3;

/** Returns the warnings, in the order of `classes`. */
export function classNameWarnings(column: Pick<LabelColumn, 'locationOf'>, classes: readonly string[]): string[] {
  const warnings: string[] = [];
  const warn = (names: readonly string[], what: string): void => {
    if (names.length > 0) warnings.push(`${listText(names, namedMax)}: ${what}`);
  };
  const missingMarkers = classes.filter(mayBeMissingValue).map((name) => `"${name}" (${column.locationOf(name)})`);
  warn(missingMarkers, 'treated as a class, but often means a missing label; if so, delete the row');
  const lost = classes.filter((name) => name.includes('\uFFFD')).map((name) => `"${name}"`);
  warn(lost, 'the class name lost characters when it was decoded with the wrong encoding');
  const garbled = classes
    .filter((name) => repairMojibake(name) !== null)
    .map((name) => `"${name}" for "${repairMojibake(name)}"`);
  warn(garbled, 'the class name was saved in one encoding and read in another');
  const known = new Set(classes);
  const joined = classes
    .filter((name) => isJoined(name, known))
    .map((name) => `"${name}" (${column.locationOf(name)})`);
  warn(
    joined,
    'treated as one class, but looks like several labels; for multi-label data, use imageTagging, ' +
      'videoTagging or textTagging',
  );
  return warnings;
}

/** Whether a name joins several labels, one of which is also a class: "weather#urgent" and "weather". */
function isJoined(name: string, classes: ReadonlySet<string>): boolean {
  const parts = name.replace(/^\[|\]$/g, '').split(/[#|;,]/);
  const labels = parts.map((part) => part.replace(/^[\s'"]+|[\s'"]+$/g, ''));
  return labels.length > 1 && !labels.includes('') && labels.some((label) => classes.has(label));
}

/** Throws DataInvalid if two classes differ only in case, a final period or character width, or as 1 and 1.0 do. */
export function requireDistinctClasses(classes: readonly string[], location: string): void {
  const pairs = similarPairs(classes);
  if (pairs.length === 0) return;
  const found = `the classes ${listText(pairs, namedMax)} look like two spellings of one class`;
  throw new ThawError('DataInvalid', `${location}: ${found}; use one spelling, or give them clearly different names`);
}

function similarPairs(classes: readonly string[]): string[] {
  const firsts = new Map<string, string>();
  return classes.flatMap((name) => {
    // Single letters such as "a" and "A" are intentionally distinct.
    if (/^\D$/u.test(name)) return [];
    // pandas writes integers with .0 if their column has a missing value.
    const key = nameKey(name.normalize('NFKC'))
      .toLowerCase()
      .replace(/^(-?\d+)\.0+$/, '$1')
      .replace(/(?<=\p{L})\.$/u, '');
    const first = firsts.get(key);
    if (first === undefined) firsts.set(key, name);
    return first === undefined ? [] : [`"${first}" and "${name}"`];
  });
}

/** Repairs mojibake such as "CafÃ©", which is UTF-8 decoded as Latin-1. Returns null for other names. */
function repairMojibake(name: string): string | null {
  const bytes = Buffer.from(name, 'latin1');
  const isGarbled = /[\u0080-\u00FF]/.test(name) && bytes.toString('latin1') === name && isUtf8(bytes);
  return isGarbled ? bytes.toString() : null;
}
