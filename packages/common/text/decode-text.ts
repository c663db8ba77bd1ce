// Decodes text files: UTF-8 or UTF-16, with or without a byte order mark, or a code page that the user specifies. An
// invalid byte is reported with its line number and never replaced.

import { isAscii, isUtf8 } from 'node:buffer';
import { knownFile } from './known-files.ts';

/** Why a file cannot be decoded, as parts of an error message. */
export interface DecodeFailure {
  /** 1-based line number; absent if the problem concerns the whole file. */
  readonly line?: number;
  readonly found: string;
  /** How to obtain the real text file, if this one is an archive or a placeholder. */
  readonly remedy?: string;
}

/** Double-byte code pages, in which a short text may happen to be valid UTF-8. */
const wideCodePage = /^(gb|big5|euc|shift|iso-2022)/;

/** The characters 0x80 to 0x9F of windows-1252. Some Node.js versions decode them as control characters. */
const windows1252 =
  '\u20AC\x81\u201A\u0192\u201E\u2026\u2020\u2021\u02C6\u2030\u0160\u2039\u0152\x8D\u017D\x8F' +
  '\x90\u2018\u2019\u201C\u201D\u2022\u2013\u2014\u02DC\u2122\u0161\u203A\u0153\x9D\u017E\u0178';

export function isEncoding(name: string): boolean {
  try {
    return new TextDecoder(name).encoding !== '';
  } catch {
    return false;
  }
}

interface Decoding {
  /** Whether the lines are table rows, which may come from several files and so mix UTF-8 with a code page. */
  readonly areRows?: boolean;
  /** Receives the warning about mixed encodings. */
  readonly warn?: (warning: string) => void;
}

/** Decodes a text. `encoding`: a name that the Encoding Standard knows, for a text that is not Unicode. */
export function decodeText(bytes: Uint8Array, encoding?: string, decoding: Decoding = {}): string | DecodeFailure {
  const other = knownFile(bytes);
  if (other) return { found: other.what, ...(other.remedy !== undefined && { remedy: other.remedy }) };
  const text = textOf(bytes, encoding, decoding);
  if (typeof text !== 'string') return text;
  const zero = text.indexOf('\0');
  return zero < 0 ? text : { line: text.slice(0, zero).split('\n').length, found: 'a NUL byte (binary data)' };
}

function textOf(bytes: Uint8Array, encoding: string | undefined, { areRows, warn }: Decoding): string | DecodeFailure {
  const unicode = unicodeOf(bytes);
  const { encoding: named } = new TextDecoder(encoding);
  if (unicode !== 'utf-8' || named === 'utf-8') return decodeStrictly(bytes, unicode);
  const isWide = wideCodePage.test(named);
  if (isUtf8(bytes) && (isWide ? /[\u0800-\uFFFF]/ : /[\u0080-\uFFFF]/).test(new TextDecoder().decode(bytes)))
    return { found: `UTF-8 instead of ${named}` };
  return areRows && !isWide ? lineByLine(bytes, named, warn) : decodeStrictly(bytes, named);
}

/** Decodes a single-byte code page in which some lines may be UTF-8. */
function lineByLine(bytes: Uint8Array, encoding: string, warn: Decoding['warn']): string | DecodeFailure {
  const isUnicode = unicodeLines(encoding);
  const pieces: string[] = [];
  let [start, current, count] = [0, encoding, 0];
  for (let at = 0; at < bytes.length; ) {
    const found = bytes.indexOf(lineFeed, at);
    const end = found < 0 ? bytes.length : found + 1;
    const line = bytes.subarray(at, end);
    const hasNonAscii = !isAscii(line);
    const lineEncoding = hasNonAscii ? (isUnicode(line) ? 'utf-8' : encoding) : current;
    if (hasNonAscii && lineEncoding === 'utf-8') count += 1;
    if (lineEncoding !== current) {
      const piece = decodeStrictly(bytes.subarray(start, at), current);
      if (typeof piece !== 'string') return piece;
      pieces.push(piece);
      [start, current] = [at, lineEncoding];
    }
    at = end;
  }
  const found = count === 1 ? 'a line is' : `${count} lines are`;
  if (count > 0) warn?.(`${found} in UTF-8 and others in ${encoding}; each line is decoded in its own encoding`);
  const last = decodeStrictly(bytes.subarray(start), current);
  return typeof last === 'string' ? pieces.join('') + last : last;
}

const lineFeed = 0x0a;

/**
 * Distinguishes UTF-8 lines from code page lines. Some code page words happen to be valid UTF-8 ("\u041D\u0456" in
 * windows-1251), but they then decode to characters outside the code page.
 */
function unicodeLines(encoding: string): (line: Uint8Array) => boolean {
  const codePageCharacters = new Set(
    new TextDecoder(encoding).decode(Uint8Array.from({ length: 128 }, (_, i) => 128 + i)),
  );
  return (line) => {
    if (!isUtf8(line)) return false;
    const letters = new TextDecoder().decode(line).match(/[\u0080-\u07FF]/g) ?? [];
    return letters.every((letter) => codePageCharacters.has(letter));
  };
}

function decodeStrictly(bytes: Uint8Array, encoding: string): string | DecodeFailure {
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    if (encoding !== 'windows-1252') return text;
    return text.replace(/[\x80-\x9F]/g, (letter) => windows1252[letter.charCodeAt(0) - 0x80] as string);
  } catch {
    return encoding === 'utf-8' ? wrongByte(bytes) : { found: `bytes that are not valid ${encoding}` };
  }
}

/** Detects UTF-16 by its byte order mark or the zero byte of an ASCII character. Defaults to UTF-8. */
function unicodeOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && second !== undefined)) return 'utf-16be';
  return 'utf-8';
}

function wrongByte(bytes: Uint8Array): DecodeFailure {
  const isEnd = (byte: number, next: number | undefined): boolean => byte === 10 || (byte === 13 && next !== 10);
  let [line, start] = [1, 0];
  for (const [at, byte] of bytes.entries()) {
    if (!isEnd(byte, bytes[at + 1])) continue;
    if (!isUtf8(bytes.subarray(start, at))) break;
    [line, start] = [line + 1, at + 1];
  }
  return { line, found: 'bytes that are not valid UTF-8' };
}
