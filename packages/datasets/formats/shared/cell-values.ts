// Reads values in the notations that tools write: numbers and booleans as strings, and lists or objects as text in a
// table cell.

import { isFields } from '@thaw/common/text/parsed-fields.ts';
import { parsePythonLiteral } from './python-literal.ts';

/** Whether a value is absent, blank, or an empty list or object. */
export function isEmptyValue(value: unknown): boolean {
  if (typeof value === 'string') return value.trim() === '';
  if (Array.isArray(value) || value instanceof Uint8Array) return value.length === 0;
  return value === undefined || value === null || (isFields(value) && Object.keys(value).length === 0);
}

/** Returns a finite number, which may be written as a string; undefined for any other value. */
export function numberIn(value: unknown): number | undefined {
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  return typeof number === 'number' && Number.isFinite(number) ? number : undefined;
}

// Spreadsheets write localized words for true and false.
const yes = new Set('1 1.0 true yes y x ✓ ✔ wahr ja vrai oui vero verdadero sí verdadeiro waar'.split(' '));
const no = new Set('0 0.0 false no n - falsch nein faux non falso não onwaar'.split(' '));

/** Returns a boolean, which may be written as a number or a word; undefined for any other value. */
export function booleanIn(value: unknown): boolean | undefined {
  if (typeof value === 'object') return undefined;
  const text = String(value).trim().toLowerCase();
  return yes.has(text) || (no.has(text) ? false : undefined);
}

/**
 * Parses a string that contains a list or object in JSON, Python or NumPy notation, as pandas writes it into a CSV
 * file. Returns any other value unchanged.
 */
export function structureIn(value: unknown): unknown {
  if (typeof value !== 'string' || !/^\s*(array)?[[({]/.test(value)) return value;
  try {
    return JSON.parse(value);
  } catch {
    return parsePythonLiteral(value) ?? value;
  }
}
