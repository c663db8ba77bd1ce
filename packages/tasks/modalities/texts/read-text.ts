// Decodes a sample's bytes to a string, handling different encodings and line endings.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { decodeText, encodingRemedy } from '@thaw/common/text/decode-text.ts';

/**
 * Decodes text and normalizes line endings to \n. `encoding` applies to files without a byte order mark. Throws BadSample if the file
 * is not text.
 */
export function readText(bytes: Uint8Array, encoding?: string): string {
  return normalizeNewlines(readOriginalText(bytes, encoding));
}

/** Like readText, but preserves line endings, so that reported offsets match the original text. */
export function readOriginalText(bytes: Uint8Array, encoding?: string): string {
  const text = decodeText(bytes, encoding);
  if (typeof text !== 'string') {
    const { found, line, isMisencoded } = text;
    const remedy = text.remedy ?? encodingRemedy({ encoding, setting: isMisencoded && 'data.encoding' });
    throw new BadSample(`found ${found}${line === undefined ? '' : ` in line ${line}`}; ${remedy}`);
  }
  if (text.trim() === '')
    throw new BadSample(bytes.length === 0 ? 'the text is empty' : 'the text contains only whitespace');
  return text;
}

/** Normalizes line endings to \n, as models read them. */
export function normalizeNewlines(text: string): string {
  return text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text;
}
