// Prints unstyled text (for styled text, see styled-line.ts). Names of files, classes and jobs may contain terminal
// control characters, so these are escaped as in JSON.

import { type Line, paint } from './styled-line.ts';
import { takesColour } from './view-mode.ts';

/**
 * Control characters and bidirectional formatting characters, except the newlines and tabs that commands print
 * themselves.
 */
const obeyed = /(?![\n\t])[\p{Cc}\p{Zl}\p{Zp}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu;

/** Escapes control characters. Escaped JSON still parses to the same value. */
export function shownText(text: string): string {
  return text.replaceAll(obeyed, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

export function writeText(stream: NodeJS.WritableStream, text: string): void {
  stream.write(shownText(text));
}

export function writeLines(stream: NodeJS.WriteStream, lines: readonly Line[]): void {
  const colour = takesColour(stream);
  stream.write(lines.map((spans) => `${paint(spans, colour)}\n`).join(''));
}

/** Enables or disables the terminal's bracketed paste mode. */
export function markPastes(stream: NodeJS.WriteStream, isWanted: boolean): void {
  if (stream.isTTY) stream.write(isWanted ? '\x1b[?2004h' : '\x1b[?2004l');
}
