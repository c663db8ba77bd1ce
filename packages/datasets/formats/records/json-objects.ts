// Iterates over the objects of a JSONL file or a JSON array in any layout, with their line numbers.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isFields } from '@thaw/common/text/parsed-fields.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { linesOf, type TextLine } from './text-lines.ts';

/** Matches JSON and JSONL file names. */
export const jsonFileNames = /\.(jsonl?|ndjson)$/i;

export interface ListedObject {
  readonly object: Readonly<Record<string, unknown>>;
  /** The 1-based line on which the object starts. */
  readonly line: number;
  /** The object's location if it is not the first on its line: "1.2" is the second object on line 1. */
  readonly position?: string;
}

const defaultRemedy = 'expected an array of objects, or one object per line, such as {"path": "a.mp4", "label": "run"}';
const shownMax = 40;

interface ObjectOptions {
  /** The remedy to show in errors. */
  readonly expected?: string;
  /** Receives the invalid lines; without it, the first one is an error. */
  readonly ledger?: InputLedger | undefined;
}

/** Yields the objects of a file. Throws DataInvalid. */
export function* objectsOf(text: string, file: string, options: ObjectOptions = {}): Generator<ListedObject> {
  const { expected = defaultRemedy, ledger = new InputLedger() } = options;
  let [last, count] = [0, 0];
  for (const { content, line } of hasObjectInLine(text) ? linesOf(text) : valuesOf(text, file)) {
    [last, count] = [line, line === last ? count + 1 : 1];
    const position = count === 1 ? undefined : `${line}.${count}`;
    const object = ledger.parseRow({ file, line: position ?? line }, () =>
      objectIn(content, `${file}:${line}`, expected),
    );
    if (object) yield position === undefined ? { object, line } : { object, line, position };
  }
  if (last === 0) throw new ThawError('DataInvalid', `${file}: found an empty array; ${expected}`);
}

function objectIn(content: string, location: string, expected: string): ListedObject['object'] {
  let why = '';
  try {
    const value: unknown = JSON.parse(content);
    if (isFields(value) && !holdsObjects(value)) return value;
  } catch (thrown) {
    why = thrown instanceof Error ? ` (${thrown.message})` : '';
  }
  const shown = content.replace(/\s+/g, ' ');
  const found = shown.length > shownMax ? `${shown.slice(0, shownMax)}…` : shown;
  throw new ThawError('DataInvalid', `${location}: found ${found}, which is not a sample${why}; ${expected}`);
}

/**
 * Whether an object contains only other objects, as a map from sample names to samples does. An object of only arrays
 * can be a sample: words and their tags.
 */
function holdsObjects(value: ListedObject['object']): boolean {
  const inner = Object.values(value);
  return inner.length > 0 && inner.every(isFields);
}

/** The tokens needed to find objects: strings, brackets, line endings, and numbers or keywords. */
const tokens = /"(?:[^"\\\n]|\\.)*"|[{}[\]\n]|[^\s{}[\]",:]+/g;

/** Yields the elements of a top-level array, or consecutive top-level values, without validating them. */
function* valuesOf(text: string, file: string): Generator<TextLine> {
  const outside = text.trimStart().startsWith('[') ? 1 : 0;
  let [depth, line] = [0, 1];
  let start: { readonly at: number; readonly line: number } | null = null;
  for (const { 0: token, index } of text.matchAll(tokens)) {
    if (token === '\n') {
      line += 1;
      continue;
    }
    if (token === '}' || token === ']') depth -= 1;
    else if (depth === outside) start ??= { at: index, line };
    if (token === '{' || token === '[') depth += 1;
    if (depth !== outside || !start) continue;
    yield { content: text.slice(start.at, index + token.length), line: start.line };
    start = null;
  }
  if (depth === 0) return;
  const found = 'the file is truncated: it ends inside an object or array';
  throw new ThawError('DataInvalid', `${file}:${start?.line ?? line}: ${found}`);
}

/** Whether the file has one object per line, and so can be split without tokenizing. */
function hasObjectInLine(text: string): boolean {
  const [first = ''] = text.trimStart().split('\n', 1);
  try {
    return isFields(JSON.parse(first));
  } catch {
    return false;
  }
}
