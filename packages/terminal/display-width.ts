// Measures and truncates strings in terminal cells. Where terminals disagree (joined emoji), the larger width is used,
// so a line may be short but never wraps. Untrusted text must pass through `plainText` first, so that a file name or
// log line cannot move the cursor or change colors.

import { eastAsianWidth } from 'get-east-asian-width';

/** ECMA-48 control sequences and operating system commands, with their parameters. */
const escapeSequences = new RegExp(
  ['\\u001b\\[[0-?]*[ -/]*[@-~]', '\\u001b\\][^\\u0007\\u001b]*(?:\\u0007|\\u001b\\\\)?', '\\u001b[ -/]*[0-~]?'].join(
    '|',
  ),
  'gu',
);
const controls = /[\p{Cc}\p{Zl}\p{Zp}]/gu;
/** Format characters, which are invisible and may reverse the text after them. Only the emoji joiner is allowed. */
const formats = /(?!\u200d)\p{Cf}/gu;

/** Returns the text as one line, without escape sequences or control characters. */
export function plainText(text: string): string {
  return text.replaceAll(escapeSequences, '').replaceAll(controls, ' ').replaceAll(formats, '');
}

const emojiSelector = 0xfe0f;
const zeroWidth = /^(?:[\p{Mn}\p{Me}]|\u200d)$/u;
const emoji = /^\p{Emoji_Presentation}$/u;

/** Returns the width of plain text in cells. */
export function displayWidth(text: string): number {
  let cells = 0;
  for (const character of text) cells += cellsOf(character);
  return cells;
}

function cellsOf(character: string): number {
  const code = character.codePointAt(0) ?? 0;
  if (code < 0x300) return 1;
  // The selector turns the character before it into an emoji, one cell wider.
  if (code === emojiSelector) return 1;
  if (emoji.test(character) || eastAsianWidth(code) === 2) return 2;
  return zeroWidth.test(character) ? 0 : 1;
}

const graphemes = new Intl.Segmenter('en', { granularity: 'grapheme' });

/** Returns the longest prefix that fits in `width` cells without splitting a grapheme. */
export function startWithin(text: string, width: number): string {
  let cells = 0;
  let start = '';
  for (const { segment } of graphemes.segment(text)) {
    cells += displayWidth(segment);
    if (cells > width) break;
    start += segment;
  }
  return start;
}

export function padToWidth(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - displayWidth(text)));
}

/** Breaks a text at spaces into lines of at most `width` cells; a longer word is broken inside. */
export function wrapText(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    const joined = line === '' ? word : `${line} ${word}`;
    if (displayWidth(joined) <= width) {
      line = joined;
      continue;
    }
    if (line !== '') lines.push(line);
    const pieces = brokenWord(word, width);
    line = pieces.pop() ?? '';
    lines.push(...pieces);
  }
  return [...lines, line];
}

function brokenWord(word: string, width: number): string[] {
  const pieces: string[] = [];
  let rest = word;
  while (displayWidth(rest) > width) {
    const piece = startWithin(rest, width);
    if (piece === '') break;
    pieces.push(piece);
    rest = rest.slice(piece.length);
  }
  // A grapheme that is wider than the whole line cannot be shown.
  return displayWidth(rest) > width ? [...pieces, '…'] : [...pieces, rest];
}
