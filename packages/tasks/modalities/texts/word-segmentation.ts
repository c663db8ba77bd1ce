// Word segmentation. A word is a run of letters and digits, or any other single non-space character. In scripts written
// without spaces, each letter is a word. NER also treats a whole identifier as one word.

import type { TextWord } from '@thaw/common/labels/label.ts';

const unspaced =
  '[[\\p{scx=Han}\\p{scx=Hira}\\p{scx=Kana}\\p{scx=Thai}\\p{scx=Laoo}\\p{scx=Khmr}\\p{scx=Mymr}]&&\\p{L}]';
const spaced = `[[\\p{L}\\p{M}\\p{N}]--${unspaced}]`;
const wordPattern = new RegExp(`${unspaced}\\p{M}*|${spaced}+|[^\\s\\p{L}\\p{M}\\p{N}]`, 'gv');
const unspacedLetter = new RegExp(`^${unspaced}`, 'v');
const [endsInWord, beginsInWord] = [new RegExp(`${spaced}$`, 'v'), new RegExp(`^(?:${spaced}|\\p{M})`, 'v')];

export function wordsIn(text: string): TextWord[] {
  return Array.from(text.matchAll(wordPattern), ({ 0: word, index }) => ({ start: index, end: index + word.length }));
}

/** `@` and `#` do not start an identifier after a letter or digit, as in an email address or in `C#7`. */
const identifierPattern = new RegExp(`(?:(?<![[${spaced}_]--\\p{M}])[@#])?[${spaced}_]+`, 'gv');

/** Returns the spans of mentions, hashtags and names with underscores, which wordsIn() splits at punctuation. */
export function identifiersIn(text: string): TextWord[] {
  return Array.from(text.matchAll(identifierPattern))
    .filter(([identifier]) => /[@#_]/.test(identifier))
    .map(({ 0: identifier, index }) => ({ start: index, end: index + identifier.length }));
}

/** Returns whether an index is inside a word, so that no span can start or end there. */
export function isWithinWord(text: string, index: number): boolean {
  if (index <= 0 || index >= text.length) return false;
  return endsInWord.test(text.slice(Math.max(0, index - 2), index)) && beginsInWord.test(text.slice(index, index + 2));
}

/** Returns whether a letter belongs to a script written without spaces. */
export function isUnspaced(letter: string | undefined): boolean {
  return letter !== undefined && unspacedLetter.test(letter);
}
