// Converts zod issues to job file problems, each with the field's path, the value found and the value expected.

import type { FieldPath, Problem } from '@thaw/common/schema/problem.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import type { z } from 'zod';
import { hintFor, intendedKey } from './unknown-key.ts';

/** Maximum unknown keys per object that get a suggestion. Searching is slow, and fewer are ever shown. */
const hintedKeysMax = 100;

type Issue = z.core.$ZodIssue;

/** Converts zod issues to problems. `value`: the parsed YAML. */
export function problemsOf(issues: readonly Issue[], value: unknown): Problem[] {
  const misspelled = new Set(issues.filter(({ code }) => code === 'unrecognized_keys').map(({ path }) => path.join()));
  const meant = new Set(issues.flatMap(intendedKeys));
  return issues.flatMap((issue) => {
    // A required key that is only misspelled is reported once, as an unknown key.
    if (meant.has(issue.path.join()) && valueAt(value, issue.path as FieldPath) === undefined) return [];
    // If a key is misspelled, the exactly-one-key error is redundant.
    if (issue.code === 'custom' && misspelled.has(issue.path.join())) return [];
    const path = issue.path.map((part) => (typeof part === 'symbol' ? String(part) : part));
    if (issue.code === 'unrecognized_keys') {
      return issue.keys.map((key, i) => unknownKey([...path, key], i < hintedKeysMax));
    }
    return [{ path, message: messageOf(issue, valueAt(value, path)) }];
  });
}

/** Paths of the valid keys that the unknown keys were probably meant to be. */
function intendedKeys(issue: Issue): string[] {
  if (issue.code !== 'unrecognized_keys') return [];
  return issue.keys.slice(0, hintedKeysMax).flatMap((key) => {
    const near = intendedKey(key, issue.path as FieldPath);
    return near === undefined ? [] : [[...issue.path, near].join()];
  });
}

function unknownKey(path: FieldPath, isHinted: boolean): Problem {
  const key = String(path.at(-1));
  const hint = isHinted ? `; ${hintFor(key, path.slice(0, -1))}` : '';
  return { path, message: `found the unknown key "${key}"${hint}`, atKey: true };
}

function messageOf(issue: Issue, found: unknown): string {
  const described = found === undefined ? 'nothing' : describe(found);
  switch (issue.code) {
    case 'invalid_type':
      if (found === null) return `found no value; expected ${typeNames[issue.expected] ?? issue.expected}`;
      return `found ${described}; expected ${typeNames[issue.expected] ?? issue.expected}`;
    case 'invalid_value':
      return `found ${described}; expected ${issue.values.map((value) => String(value)).join(', ')}${suggestion(found, issue.values)}`;
    case 'too_small':
      return `found ${sizeOf(found)}; expected ${issue.inclusive === false ? 'more than' : 'at least'} ${issue.minimum}${unitOf(found, issue.minimum)}`;
    case 'too_big':
      return `found ${sizeOf(found)}; expected ${issue.inclusive === false ? 'less than' : 'at most'} ${issue.maximum}${unitOf(found, issue.maximum)}`;
    case 'invalid_format':
      return `found ${described}; ${issue.message.startsWith('expected') ? issue.message : `expected ${issue.format}`}`;
    default:
      return issue.message;
  }
}

const typeNames: Readonly<Record<string, string>> = {
  object: 'an object (key: value lines, or {} for none)',
  array: 'a list',
  int: 'an integer',
  number: 'a number',
  string: 'a string',
  boolean: 'true or false',
};

function suggestion(found: unknown, values: readonly unknown[]): string {
  const [near] = typeof found === 'string' ? nearest(found, values.map(String)) : [];
  return near ? ` (did you mean "${near}"?)` : '';
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (value !== null && typeof value === 'object') return 'an object';
  return typeof value === 'string' ? `"${shortened(value)}"` : String(value);
}

const shownCharactersMax = 200;

function shortened(value: string): string {
  return value.length > shownCharactersMax ? `${value.slice(0, shownCharactersMax)}…` : value;
}

function sizeOf(value: unknown): string {
  if (typeof value === 'string') return `${value.length} characters`;
  return Array.isArray(value) ? `${value.length}` : describe(value);
}

function unitOf(value: unknown, count: number | bigint): string {
  if (!Array.isArray(value)) return '';
  return count === 1 ? ' entry' : ' entries';
}

export function valueAt(value: unknown, path: FieldPath): unknown {
  return path.reduce<unknown>(
    (inner, key) => (inner as Record<string | number, unknown> | undefined | null)?.[key],
    value,
  );
}
