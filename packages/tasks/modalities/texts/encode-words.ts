// Word-to-token alignment: assigns each word the tokens that it has when the whole text is tokenized. Some tokenizers
// merge punctuation with its neighbors, as in `'t` and `."`. Words that share a token are merged.

import type { TextWord } from '@thaw/common/labels/label.ts';
import { wordsIn } from './word-segmentation.ts';

export interface EncodedWord extends TextWord {
  readonly ids: readonly number[];
}

export interface PartEncoder {
  /** Tokenizes text without adding special tokens. */
  readonly encodePart: (text: string) => readonly number[];
  /** The ID of the unknown token. */
  readonly unknown?: number | undefined;
}

/** Maximum number of words tokenized together without whitespace. It bounds the time for long runs of punctuation. */
const wordsAtOnce = 64;

export function encodedWords(text: string, encoder: PartEncoder): EncodedWord[] {
  const found: EncodedWord[] = [];
  let group: TextWord[] = [];
  let before = 0;
  const close = (): void => {
    const [last] = group.slice(-1);
    if (!last) return;
    for (const word of wordsOfGroup(text.slice(0, last.end), { ...encoder, before, words: group })) found.push(word);
    [group, before] = [[], last.end];
  };
  for (const word of wordsIn(text)) {
    // Whitespace belongs to the following word, and every tokenizer splits there.
    const startsGroup = /\s/.test(text.slice(group.at(-1)?.end ?? word.start, word.start));
    if (startsGroup || group.length === wordsAtOnce) close();
    group.push(word);
  }
  close();
  return found;
}

/** Consecutive words with no whitespace between them, which are tokenized together. */
interface Group extends PartEncoder {
  /** The group's start offset, including leading whitespace. */
  readonly before: number;
  readonly words: readonly TextWord[];
}

function wordsOfGroup(text: string, { before, words, encodePart: encode, unknown }: Group): EncodedWord[] {
  const whole = encode(text.slice(before));
  const [only, ...others] = words as [TextWord, ...TextWord[]];
  if (others.length === 0) return whole.length > 0 ? [{ ...only, ids: whole }] : [];
  const single = words.map((word, i) => ({ ...word, ids: encode(text.slice(words[i - 1]?.end ?? before, word.end)) }));
  const joined = single.flatMap(({ ids }) => ids);
  const isSame = joined.length === whole.length && startsWith(whole, joined);
  // BERT maps a word with a trailing emoji to the unknown token, which would hide an entity.
  const knownTokenCount = (ids: readonly number[]): number => ids.filter((id) => id !== unknown).length;
  const isLost = whole.includes(unknown ?? Number.NaN) && knownTokenCount(joined) > knownTokenCount(whole);
  if (isSame || isLost) return single.filter(({ ids }) => ids.length > 0);
  const found: EncodedWord[] = [];
  let start: number | undefined;
  let used = 0;
  for (const word of words) {
    start ??= word.start;
    const { length } = word.end === text.length ? whole : prefixTokens(whole, encode(text.slice(before, word.end)));
    if (length <= used) continue;
    found.push({ start, end: word.end, ids: whole.slice(used, length) });
    [start, used] = [undefined, length];
  }
  const last = found.pop();
  // Trailing text without a token of its own is merged into the previous word.
  return last ? [...found, { ...last, end: text.length }] : [];
}

/** Returns the tokens of a prefix, or none if the prefix ends inside a token of the whole text. */
function prefixTokens(whole: readonly number[], ids: readonly number[]): readonly number[] {
  return startsWith(whole, ids) ? ids : [];
}

function startsWith(whole: readonly number[], ids: readonly number[]): boolean {
  return ids.every((id, i) => id === whole[i]);
}
