// Splits a text into words and aligns span labels with their tokens. A word's label is predicted at its first subword
// token, as in the transformers examples.

import { type LabelledBox, type Mask, unlabelled, type WordTokens } from '../../objectives/label.ts';
import type { Word } from '../../objectives/token-classification/found-entities.ts';
import { tagOf } from '../../objectives/token-classification/tags.ts';
import { charactersIn } from '../../text/characters.ts';
import { type EncodedWord, encodedWords, type PartEncoder } from './encode-words.ts';
import { plainLines } from './read-text.ts';
import type { TextSettings } from './text-settings.ts';

export interface WordEncoder extends PartEncoder {
  /** The special tokens before and after a text. */
  readonly ends: readonly [begin: readonly number[], end: readonly number[]];
  /** Whether words are tokenized in context. Models trained by earlier releases tokenize each word separately. */
  readonly keepsTokens?: boolean | undefined;
}

export interface TokenRow {
  /** Token IDs, padded with -1. */
  readonly ids: Int32Array;
  readonly words: readonly WordTokens[];
}

/**
 * Splits a text into sequences at word boundaries instead of truncating it. `overlap` is the number of tokens that each
 * sequence repeats from the previous one.
 */
export function rowsOfWords(
  text: string,
  tokens: number,
  { encodePart, unknown, ends: [begin, end], keepsTokens, overlap = 0 }: WordEncoder & { readonly overlap?: number },
): TokenRow[] {
  const room = tokens - begin.length - end.length;
  const encoded = keepsTokens ? encodedWords(text, { encodePart, unknown }) : wordsByThemselves(text, encodePart);
  const words = encoded.map(({ ids, ...word }) => ({ ...word, ids: ids.slice(0, room) }));
  const sizeOf = (place: number): number => words[place]?.ids.length ?? 0;
  const rows: TokenRow[] = [];
  let next = 0;
  for (let first = 0; next < words.length || rows.length === 0; ) {
    let used = 0;
    for (next = first; next < words.length && used + sizeOf(next) <= room; next++) used += sizeOf(next);
    rows.push(rowOfWords(words.slice(first, next), { tokens, begin, end }));
    // Leave room for at least one new word.
    const sharedMax = Math.min(overlap, room - sizeOf(next));
    let shared = 0;
    for (first = next; first > 0 && shared + sizeOf(first - 1) <= sharedMax; first--) shared += sizeOf(first - 1);
  }
  return rows;
}

/** Matches a run of letters and digits, or any other single non-space character. */
const earlierWords = /[\p{L}\p{M}\p{N}]+|[^\s\p{L}\p{M}\p{N}]/gu;

/** Tokenizes each word separately, as earlier releases did. */
function wordsByThemselves(text: string, encodePart: WordEncoder['encodePart']): EncodedWord[] {
  let before = 0;
  return Array.from(text.matchAll(earlierWords)).flatMap(({ 0: word, index }) => {
    // Include the leading space, which is part of the token in the GPT-2 and RoBERTa vocabularies.
    const end = index + word.length;
    const ids = encodePart(text.slice(before, end));
    before = end;
    return ids.length === 0 ? [] : [{ start: index, end, ids }];
  });
}

/** Returns the words of the first sequence, which the model reads, with character offsets into the original text. */
export function seenWords(
  text: string,
  { tokens, keepsTokens }: Pick<TextSettings, 'tokens' | 'keepsTokens'>,
  { encodePart, ...others }: WordEncoder,
): Word[] {
  const encoder = { ...others, encodePart: (part: string) => encodePart(plainLines(part)), keepsTokens };
  const [first] = rowsOfWords(text, tokens, encoder);
  let [at, before] = [0, 0];
  return (first?.words ?? []).map(({ start, end, token }) => {
    const word = text.slice(start, end);
    const place = before + charactersIn(text.slice(at, start));
    [at, before] = [end, place + charactersIn(word)];
    return { text: word, start: place, end: before, token };
  });
}

interface Around {
  readonly tokens: number;
  readonly begin: readonly number[];
  readonly end: readonly number[];
}

function rowOfWords(words: readonly EncodedWord[], { tokens, begin, end }: Around): TokenRow {
  const row = new Int32Array(tokens).fill(-1);
  row.set([...begin, ...words.flatMap(({ ids }) => ids), ...end]);
  let token = begin.length;
  const placed = words.map(({ ids, ...word }) => {
    token += ids.length;
    return { ...word, token: token - ids.length, tokens: ids.length };
  });
  return { ids: row, words: placed };
}

/**
 * Returns the BIO tag of each token. `spans` are entities, stored as boxes with character offsets. Only the first token
 * of a word is labeled.
 */
export function tagsOfRow({ ids, words }: TokenRow, spans: readonly LabelledBox[]): Mask {
  const classes = new Uint8Array(ids.length).fill(unlabelled);
  let last: LabelledBox | undefined;
  for (const { start, end, token } of words) {
    const span = spans.find(({ edges: [first, , behind] }) => start < behind && end > first);
    classes[token] = span ? tagOf(span.label, span !== last) : 0;
    last = span;
  }
  return { kind: 'mask', width: ids.length, height: 1, classes };
}
