// Splits one large text into many samples at paragraph boundaries, because a single sample cannot fill three splits.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pieceDecoder } from '@thaw/common/text/decode-text.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { defaultEosToken } from '@thaw/tasks/modalities/texts/end-of-text.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import { storageOf } from '../../storage/mounts.ts';
import { datasetFile } from '../records/read-text.ts';
import type { SampleReadOptions } from '../sample-format.ts';

/** Minimum number of parts, if the text is long enough. */
const partsWanted = 128;
const partCharactersMin = 2048;
/** A part that would exceed this multiple of the target length ends at a line break instead of a paragraph break. */
const longestPart = 4;
/** Number of bytes that are decoded at a time. */
const blockBytes = 2 ** 26;

/** Maximum length in characters of an unsplit text, when a folder's files are split at end-of-text tokens. */
const wholeMax = 2 ** 28;

interface TextOptions extends Pick<SampleReadOptions, 'written' | 'encoding'> {
  /** Matches end-of-text tokens. */
  readonly marks: RegExp;
}

interface LargeText extends TextOptions {
  readonly file: string;
  /** The job field to name in errors. */
  readonly field: string;
}

/**
 * Reads a file as parts. If the file contains end-of-text tokens, each text with its token is a part. Throws
 * DataInvalid.
 */
export async function readTextParts({ file, field, ...reading }: LargeText): Promise<SampleListing> {
  const { bytes: size } = await storageOf(file).stat(file);
  const name = path.basename(file);
  const samples = new SampleList(path.dirname(file));
  const wanted = partLength(size);
  const isMarked = await addParts(samples, { ...reading, file, name, size, wanted });
  if (samples.length === 0) throw new ThawError('DataInvalid', `${field}: ${file}: the file contains no text`);
  const what = samples.length === 1 ? '1 part' : `${samples.length} parts`;
  const notice = isMarked
    ? `${name} is cut at its end-of-text tokens into ${what}; each part goes into one split`
    : `${name} is cut at paragraph breaks into ${what} of about ${bytesText(wanted)}; each part goes into one split`;
  return { samples, warnings: [notice] };
}

/**
 * Splits a small number of files at their end-of-text tokens. Returns null if no file has any, if there are enough
 * files to fill the splits, or if a file is unreadable, which is reported later.
 */
export async function readMarkedFiles(
  files: SampleList,
  { marks, ...reading }: TextOptions,
): Promise<SampleListing | null> {
  if (files.length >= partsWanted) return null;
  const sizes = await Promise.all([...files].map(async ({ file }) => (await storageOf(file).stat(file)).bytes));
  const texts = [...files].map(({ id, file }, i) => ({ name: id, file, size: sizes[i] as number }));
  let marked = 0;
  try {
    for (const text of texts) if (await hasMarks(text, { marks, ...reading })) marked += 1;
  } catch (thrown) {
    if (thrown instanceof ThawError) return null;
    throw thrown;
  }
  if (marked === 0) return null;
  const samples = new SampleList(path.dirname(texts[0]?.file ?? ''));
  const wanted = wholeMax / longestPart;
  for (const text of texts) await addParts(samples, { ...reading, ...text, marks, wanted, isMarked: true });
  const found = `${marked} of ${files.length} files ${marked === 1 ? 'is' : 'are'} cut at end-of-text tokens`;
  return { samples, warnings: [`${found}, giving ${samples.length} texts`] };
}

async function hasMarks({ file, size }: { readonly file: string; readonly size: number }, reading: TextOptions) {
  for await (const block of blocksOf(file, size, reading.encoding)) if (block.search(reading.marks) >= 0) return true;
  return false;
}

interface Parts extends TextOptions {
  readonly file: string;
  /** Prefix of the parts' ids. */
  readonly name: string;
  readonly size: number;
  /** Target length of a part in characters, if there are no end-of-text tokens. */
  readonly wanted: number;
  /** Whether only end-of-text tokens end a text, even in a file without any. */
  readonly isMarked?: boolean;
}

/** Adds the parts of a file. Returns whether it was split at end-of-text tokens. */
async function addParts(samples: SampleList, parts: Parts): Promise<boolean> {
  const { file, name, size, wanted, encoding, written, marks } = parts;
  let count = 0;
  const add = (text: string): void => {
    if (text.replace(marks, '').trim() === '') return;
    count += 1;
    const number = String(count).padStart(partDigits, '0');
    samples.push({ id: `${name} part ${number}`, label: '', file, ...written?.add(text) });
  };
  let found = parts.isMarked ? marks : null;
  let remainder = '';
  for await (const block of blocksOf(file, size, encoding)) {
    const text = remainder + block;
    if (text.search(marks) >= 0) found = marks;
    const endFrom = (start: number): number =>
      found ? textEnd(text, { start, wanted, marks: found }) : partEnd(text, start, wanted);
    let start = 0;
    for (let end = endFrom(0); end >= 0; end = endFrom(start)) {
      add(text.slice(start, end));
      start = end;
    }
    remainder = text.slice(start);
  }
  // The end of the file ends its last text, just as with one text per file.
  add(found && remainder.search(found) < 0 ? `${remainder}${defaultEosToken}` : remainder);
  return found !== null;
}

/** Part numbers are zero-padded to this width, so that ids sort in text order. */
const partDigits = 6;

/** Returns the target length of a part: a power of two, so that parts stay stable while the text grows. */
function partLength(bytes: number): number {
  return Math.max(partCharactersMin, 2 ** Math.floor(Math.log2(Math.max(1, bytes / partsWanted))));
}

interface Marked {
  readonly start: number;
  readonly wanted: number;
  readonly marks: RegExp;
}

/**
 * Returns the end of the text that starts at `start`, after its end-of-text token; -1 if it is beyond `text`. A very
 * long text is cut at a paragraph break, so that it does not dominate one split.
 */
function textEnd(text: string, { start, wanted, marks }: Marked): number {
  marks.lastIndex = start;
  const end = marks.exec(text) ? marks.lastIndex : -1;
  const one = text.slice(start, end < 0 ? undefined : end);
  if (one.length <= longestPart * wanted) return end;
  const part = partEnd(one, 0, wanted);
  return part < 0 ? end : start + part;
}

/** Returns the end of the part that starts at `start`; -1 if it is beyond `text`. */
function partEnd(text: string, start: number, wanted: number): number {
  const blank = /\n[^\S\n]*\n\s*/g;
  blank.lastIndex = start + wanted;
  const found = blank.exec(text);
  const end = found ? found.index + found[0].length : text.length;
  if (end - start <= longestPart * wanted) return found && end < text.length ? end : -1;
  const line = text.indexOf('\n', start + wanted);
  return line < 0 || line + 1 >= text.length ? -1 : line + 1;
}

/** Yields a file's text in blocks of whole lines, so that no end-of-text token or line ending spans two of them. */
async function* blocksOf(file: string, size: number, encoding: string | undefined): AsyncGenerator<string> {
  const decode = pieceDecoder(datasetFile(file, { encoding }, 'a text'));
  let rest = '';
  for (let at = 0; at < size; at += blockBytes) {
    const bytes = await storageOf(file).withRanges(file, (read) => read(at, Math.min(blockBytes, size - at)));
    const isLast = at + blockBytes >= size;
    const text = rest + decode(bytes, isLast);
    const end = (!isLast && text.lastIndexOf('\n') + 1) || text.length;
    rest = text.slice(end);
    yield normalizeNewlines(text.slice(0, end));
  }
}
