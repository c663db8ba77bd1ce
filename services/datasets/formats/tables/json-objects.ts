// Reads the objects of a JSON list one at a time, with their lines: one object in each line, or all in an array,
// however it is laid out.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { linesOf, type TextLine } from './text-lines.ts';

/** Names of files that are such lists. */
export const objectLists = /\.(jsonl?|ndjson)$/i;

export interface ListedObject {
  readonly object: Readonly<Record<string, unknown>>;
  /** Line in which the object begins, counted from 1. */
  readonly line: number;
  /** What the object is known by where others begin in its line before it: "1.2" is the second one of line 1. */
  readonly place?: string;
}

const usual = 'expected an array of objects, or an object in each line, such as {"path": "a.mp4", "label": "run"}';
const shownMax = 40;

/** The objects of a list. `expected`: what errors say would be right. Throws DataInvalid. */
export function* objectsOf(text: string, file: string, expected = usual): Generator<ListedObject> {
  let [last, count] = [0, 0];
  for (const { content, line } of hasObjectInLine(text) ? linesOf(text) : valuesOf(text, file)) {
    [last, count] = [line, line === last ? count + 1 : 1];
    const object = objectIn(content, `${file}:${line}`, expected);
    yield count === 1 ? { object, line } : { object, line, place: `${line}.${count}` };
  }
  if (last === 0) throw new ThawError('DataInvalid', `${file}: found an empty array; ${expected}`);
}

function objectIn(content: string, place: string, expected: string): ListedObject['object'] {
  let why = '';
  try {
    const value: unknown = JSON.parse(content);
    if (isObject(value) && !Array.isArray(value) && !holdsObjects(value)) return value;
  } catch (thrown) {
    why = thrown instanceof Error ? ` (${thrown.message})` : '';
  }
  const shown = content.replace(/\s+/g, ' ');
  const found = shown.length > shownMax ? `${shown.slice(0, shownMax)}…` : shown;
  throw new ThawError('DataInvalid', `${place}: found ${found}, which is no sample${why}; ${expected}`);
}

/**
 * Whether an object holds only further objects, for example by the name of each sample, as some people write lists.
 * Arrays may be all that a sample has: its words and their tags.
 */
function holdsObjects(value: ListedObject['object']): boolean {
  const inner = Object.values(value);
  return inner.length > 0 && inner.every((one) => isObject(one) && !Array.isArray(one));
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

/** Tokens that matter for finding objects: texts, brackets, line endings, and numbers or words. */
const signs = /"(?:[^"\\\n]|\\.)*"|[{}[\]\n]|[^\s{}[\]",:]+/g;

/**
 * The values in the array that the text is, or values one below the other. Whether each is well-formed is left to the
 * parser.
 */
function* valuesOf(text: string, file: string): Generator<TextLine> {
  const outside = text.trimStart().startsWith('[') ? 1 : 0;
  let [depth, line] = [0, 1];
  let begun: { readonly at: number; readonly line: number } | null = null;
  for (const { 0: sign, index } of text.matchAll(signs)) {
    if (sign === '\n') {
      line += 1;
      continue;
    }
    if (sign === '}' || sign === ']') depth -= 1;
    else if (depth === outside) begun ??= { at: index, line };
    if (sign === '{' || sign === '[') depth += 1;
    if (depth !== outside || !begun) continue;
    yield { content: text.slice(begun.at, index + sign.length), line: begun.line };
    begun = null;
  }
  if (depth === 0) return;
  const found = 'the file ends within an object or an array, so that a part of it is missing';
  throw new ThawError('DataInvalid', `${file}:${begun?.line ?? line}: ${found}`);
}

/** Whether a file has an object in each line, which can be read without looking at every character. */
function hasObjectInLine(text: string): boolean {
  const [first = ''] = text.trimStart().split('\n', 1);
  try {
    return isObject(JSON.parse(first)) && first.startsWith('{');
  } catch {
    return false;
  }
}
