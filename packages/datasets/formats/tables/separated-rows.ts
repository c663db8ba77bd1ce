// A lenient RFC 4180 CSV parser. Quotation marks quote a value only if they both open and close it. Any other quotation
// mark is literal, as in: 5" pipe. ADR 3 explains why this is not a library.

import type { Row } from './table-rows.ts';

interface Piece<Content> {
  readonly content: Content;
  /** Offset of the following delimiter or line ending. */
  readonly end: number;
}

/** Parses text with \n line endings into rows. Skips blank rows. */
export function* separatedRows(text: string, separator: string): Generator<Row> {
  let line = 1;
  let mark = text.indexOf('"');
  for (let start = 0; start < text.length; ) {
    if (mark >= 0 && mark < start) mark = text.indexOf('"', start);
    const lineEnd = lineEndOf(text, start);
    const isPlain = mark < 0 || mark > lineEnd;
    const { content: values, end } = isPlain
      ? { content: text.slice(start, lineEnd).split(separator).map(trimmed), end: lineEnd }
      : rowAt(text, start, separator);
    if (values.some((value) => value.trim() !== '')) yield { values, line };
    line += isPlain ? 1 : text.slice(start, end + 1).split('\n').length - 1;
    start = end + 1;
  }
}

function rowAt(text: string, start: number, separator: string): Piece<string[]> {
  const values: string[] = [];
  for (let at = start, lineEnd = -1; ; ) {
    if (lineEnd < at) lineEnd = lineEndOf(text, at);
    const { content, end } = valueAt(text, at, separator, lineEnd);
    values.push(content);
    if (text[end] !== separator) return { content: values, end };
    at = end + 1;
  }
}

function valueAt(text: string, start: number, separator: string, lineEnd: number): Piece<string> {
  const open = afterBlanks(text, start, separator);
  const close = text[open] === '"' ? closingMark(text, open) : -1;
  const afterQuote = close < 0 ? -1 : afterBlanks(text, close + 1, separator);
  if (close >= 0 && (afterQuote === text.length || text[afterQuote] === separator || text[afterQuote] === '\n'))
    return { content: text.slice(open + 1, close).replaceAll('""', '"'), end: afterQuote };
  // A quotation at the start of a longer text may hold separators: "Well, no" was the answer
  const from = close >= 0 && close < lineEnd ? close : start;
  const length = text.slice(from, lineEnd).indexOf(separator);
  const end = length < 0 ? lineEnd : from + length;
  return { content: trimmed(text.slice(start, end)), end };
}

/** Returns the offset of the first undoubled quotation mark after `open`, or -1. */
function closingMark(text: string, open: number): number {
  let at = text.indexOf('"', open + 1);
  while (at >= 0 && text[at + 1] === '"') at = text.indexOf('"', at + 2);
  return at;
}

function afterBlanks(text: string, start: number, separator: string): number {
  let at = start;
  while (text[at] !== separator && (text[at] === ' ' || text[at] === '\t' || text[at] === '\f')) at += 1;
  return at;
}

function lineEndOf(text: string, start: number): number {
  const found = text.indexOf('\n', start);
  return found < 0 ? text.length : found;
}

function trimmed(value: string): string {
  return /^[ \t\f]/.test(value) ? value.replace(/^[ \t\f]+/, '').trimEnd() : value.trimEnd();
}
