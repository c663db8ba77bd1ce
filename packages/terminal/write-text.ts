// Prints unstyled text (for styled text, see styled-line.ts). Names of files, classes and jobs may contain terminal
// control characters, so these are escaped as in JSON.

import { type Line, paint } from './styled-line.ts';
import { supportsColor } from './view-mode.ts';

/**
 * Control characters and bidirectional formatting characters, except the newlines and tabs that commands print
 * themselves.
 */
const controlCharacters = /(?![\n\t])[\p{Cc}\p{Zl}\p{Zp}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu;

/** Escapes control characters. Escaped JSON still parses to the same value. */
export function escapeControls(text: string): string {
  return text.replaceAll(
    controlCharacters,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

export function writeText(stream: NodeJS.WritableStream, text: string): void {
  stream.write(escapeControls(text));
}

export function writeLines(stream: NodeJS.WriteStream, lines: readonly Line[]): void {
  const color = supportsColor(stream);
  stream.write(lines.map((spans) => `${paint(spans, color)}\n`).join(''));
}

/** Enables or disables the terminal's bracketed paste mode. */
export function setBracketedPaste(stream: NodeJS.WriteStream, isWanted: boolean): void {
  if (stream.isTTY) stream.write(isWanted ? '\x1b[?2004h' : '\x1b[?2004l');
}
