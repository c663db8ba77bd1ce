// Decodes a sample's bytes to a string, handling different encodings and line endings.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';

/**
 * Decodes text and normalizes line endings to \n. `encoding` applies to non-Unicode files. Throws BadSample if the file
 * is not text.
 */
export function readText(bytes: Uint8Array, encoding?: string): string {
  return normalizeNewlines(readOriginalText(bytes, encoding));
}

/** Like readText, but preserves line endings, so that reported offsets match the original text. */
export function readOriginalText(bytes: Uint8Array, encoding?: string): string {
  let text = decodeText(bytes);
  // A folder may mix encodings, so `encoding` applies only to files that are not valid Unicode.
  if (typeof text !== 'string' && encoding !== undefined) text = decodeText(bytes, encoding);
  if (typeof text !== 'string') {
    const { found, line, remedy } = text;
    const usual =
      encoding === undefined
        ? 'save it as UTF-8, or set data.encoding to its code page, such as windows-1252'
        : 'save it as UTF-8';
    throw new BadSample(`found ${found}${line === undefined ? '' : ` in line ${line}`}; ${remedy ?? usual}`);
  }
  if (text.trim() === '')
    throw new BadSample(bytes.length === 0 ? 'the text is empty' : 'the text contains only whitespace');
  return text;
}

/** Normalizes line endings to \n, as models read them. */
export function normalizeNewlines(text: string): string {
  return text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text;
}
