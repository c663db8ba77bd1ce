// Decodes all text that users supply. A byte order mark decides the encoding; without one, the text is in the declared
// encoding, or else in UTF-8. Nothing is guessed, and an invalid byte is an error.

import { isAscii, isUtf8 } from 'node:buffer';
import { getBOMEncoding, normalizeEncoding, TextDecoder } from '@exodus/bytes/encoding.js';
import type { ErrorCode } from '../errors/catalogue.ts';
import { ThawError } from '../errors/thaw-error.ts';
import { knownFile } from './known-files.ts';

/** Why bytes cannot be decoded, as parts of an error message. */
export interface DecodeFailure {
  /** 1-based line number; absent if the problem concerns the whole file. */
  readonly line?: number;
  readonly found: string;
  /** How to obtain the real text file, if this one is an archive or a placeholder. */
  readonly remedy?: string;
  /** Whether the file may be text in another encoding. */
  readonly isMisencoded?: true;
}

/** A text file, as its errors describe it. */
export interface TextFile {
  readonly file: string;
  readonly code: ErrorCode;
  /** The expected content, such as "a job file (YAML)". */
  readonly expected: string;
  /** The declared encoding, by a name of the WHATWG Encoding Standard. */
  readonly encoding?: string | undefined;
  /** The setting that declares the encoding; absent if the file has to be Unicode. */
  readonly setting?: string | undefined;
}

export function isEncoding(name: string): boolean {
  return (normalizeEncoding(name) ?? 'replacement') !== 'replacement';
}

/** Decodes a whole file. Throws a ThawError with the file's code. */
export function requireText(bytes: Uint8Array, source: TextFile): string {
  const text = decodeText(bytes, source.encoding);
  if (typeof text === 'string') return text;
  throw decodeError(text, source);
}

export function decodeText(bytes: Uint8Array, encoding?: string): string | DecodeFailure {
  return otherFile(bytes) ?? decodePiece(decoderFor(bytes, encoding), bytes, true);
}

/** Returns a function that decodes a file's consecutive pieces, which may end within a character. It throws like requireText(). */
export function pieceDecoder(source: TextFile): (piece: Uint8Array, isLast: boolean) => string {
  let decoder: Decoder | undefined;
  return (piece, isLast) => {
    const isFirst = decoder === undefined;
    decoder ??= decoderFor(piece, source.encoding);
    const text = (isFirst && otherFile(piece)) || decodePiece(decoder, piece, isLast);
    if (typeof text === 'string') return text;
    const { line: _lineInPiece, ...failure } = text;
    throw decodeError(isFirst ? text : failure, source);
  };
}

/**
 * Decodes a file, or its start, to find out whether it has some format. Invalid bytes become U+FFFD, because the file
 * may be unrelated. A file that has the format must then be decoded with requireText().
 */
export function previewText(bytes: Uint8Array, encoding?: string): string {
  return decoderFor(bytes, encoding, false).decode(bytes, { stream: true });
}

type Decoder = InstanceType<typeof TextDecoder>;

/** Node's own TextDecoder is not used, because Node.js 20 misreads windows-1252 from 0x80 to 0x9F, such as the euro sign. */
function decoderFor(start: Uint8Array, encoding: string | undefined, fatal = true): Decoder {
  return new TextDecoder(getBOMEncoding(start) ?? encoding ?? 'utf-8', { fatal });
}

function otherFile(start: Uint8Array): DecodeFailure | null {
  const other = knownFile(start);
  return other && { found: other.what, ...(other.remedy !== undefined && { remedy: other.remedy }) };
}

function decodePiece(decoder: Decoder, bytes: Uint8Array, isLast: boolean): string | DecodeFailure {
  // A single-byte code page accepts any bytes, and would silently garble UTF-8.
  if (/^(windows-125|iso-8859)/.test(decoder.encoding) && !isAscii(bytes) && isUtf8(bytes))
    return { found: `UTF-8 text, although ${decoder.encoding} is declared`, isMisencoded: true };
  let text: string;
  try {
    text = decoder.decode(bytes, { stream: !isLast });
  } catch (thrown) {
    if (!(thrown instanceof TypeError)) throw thrown;
    return {
      found: `bytes that are not valid ${decoder.encoding.replace(/^utf.*/, (name) => name.toUpperCase())}`,
      isMisencoded: true,
    };
  }
  const zero = text.indexOf('\0');
  if (zero < 0) return text;
  const found = 'a NUL byte (binary data, or UTF-16 without a byte order mark)';
  return { line: text.slice(0, zero).split('\n').length, found, isMisencoded: true };
}

function decodeError(failure: DecodeFailure, source: TextFile): ThawError {
  const { line, found, remedy, isMisencoded } = failure;
  const location = line === undefined ? source.file : `${source.file}:${line}`;
  const advice = isMisencoded ? encodingRemedy(source) : remedy;
  const expected = `expected ${source.expected}${advice === undefined ? '' : `: ${advice}`}`;
  return new ThawError(source.code, `${location}: found ${found}; ${expected}`);
}

/** Advice for a text in another encoding. */
export function encodingRemedy({ encoding, setting }: Pick<TextFile, 'encoding' | 'setting'>): string {
  const save = 'save the file as UTF-8';
  if (setting === undefined) return save;
  if (encoding !== undefined) return `${save} with a byte order mark, or correct ${setting}, which is ${encoding}`;
  return `${save}, or set ${setting}, for example to windows-1252 (Western Europe) or windows-1251 (Cyrillic)`;
}
