// Warns of class names that are hardly meant as they are written. Each still counts as it is.

import { isUtf8 } from 'node:buffer';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { LabelColumn } from '../../sample-list.ts';
import { isPossibleGap } from '../tables/gap-words.ts';

const namedMax = 3;

/** Warnings for the user. `classes` are in their order. */
export function nameWarnings(column: Pick<LabelColumn, 'placeOf'>, classes: readonly string[]): string[] {
  const warnings: string[] = [];
  const say = (names: readonly string[], what: string): void => {
    const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
    if (names.length > 0) warnings.push(`${names.slice(0, namedMax).join(', ')}${more}: ${what}`);
  };
  say(
    twins(classes),
    'classes that differ only in letter case, a full stop or the width of letters, or as 1 and 1.0 do, and are learnt as two',
  );
  const gaps = classes.filter(isPossibleGap).map((name) => `"${name}" (${column.placeOf(name)})`);
  say(gaps, 'learnt as a class, and what programs write for a missing label; where it is missing, delete the row');
  const lost = classes.filter((name) => name.includes('\uFFFD')).map((name) => `"${name}"`);
  say(lost, 'a class whose name has lost letters, when something read its text in the wrong encoding');
  const garbled = classes.filter((name) => misread(name) !== null).map((name) => `"${name}" for "${misread(name)}"`);
  say(garbled, 'a class whose text was saved in one encoding and read in another');
  const known = new Set(classes);
  const joined = classes.filter((name) => isJoined(name, known)).map((name) => `"${name}" (${column.placeOf(name)})`);
  say(
    joined,
    'a class of its own, though it looks like several labels in one, which imageTagging, videoTagging and textTagging learn',
  );
  return warnings;
}

/** Whether a name is made of several, one of which is a class too, as "weather#urgent" beside "weather". */
function isJoined(name: string, classes: ReadonlySet<string>): boolean {
  const parts = name.replace(/^\[|\]$/g, '').split(/[#|;,]/);
  const labels = parts.map((part) => part.replace(/^[\s'"]+|[\s'"]+$/g, ''));
  return labels.length > 1 && !labels.includes('') && labels.some((label) => classes.has(label));
}

function twins(classes: readonly string[]): string[] {
  const firsts = new Map<string, string>();
  return classes.flatMap((name) => {
    // Letters of an alphabet are both meant, as in "a" and "A".
    if (/^\D$/u.test(name)) return [];
    // pandas writes whole numbers with .0 where one of their column is missing.
    const key = nameKey(name.normalize('NFKC'))
      .toLowerCase()
      .replace(/^(-?\d+)\.0+$/, '$1')
      .replace(/(?<=\p{L})\.$/u, '');
    const first = firsts.get(key);
    if (first === undefined) firsts.set(key, name);
    return first === undefined ? [] : [`"${first}" and "${name}"`];
  });
}

/**
 * The name as it was probably meant, if it is UTF-8 that was read in the code page of Western Europe, as "CafÃ©" is;
 * else null.
 */
function misread(name: string): string | null {
  const bytes = Buffer.from(name, 'latin1');
  const isGarbled = /[\u0080-\u00FF]/.test(name) && bytes.toString('latin1') === name && isUtf8(bytes);
  return isGarbled ? bytes.toString() : null;
}
