// Divides a text into words and the tokens that they become, for labels that have places in it. A network answers for a
// word at its first token, as transformers' examples do.

import { type LabelledBox, type Mask, unlabelled, type WordTokens } from '../../objectives/label.ts';
import type { Word } from '../../objectives/token-classification/found-entities.ts';
import { tagOf } from '../../objectives/token-classification/tags.ts';
import { charactersIn } from '../../text/characters.ts';
import { type EncodedWord, encodedWords, type PartEncoder } from './encode-words.ts';
import { plainLines } from './read-text.ts';
import type { TextSettings } from './text-settings.ts';

export interface WordEncoder extends PartEncoder {
  /** Tokens that begin and end a text. */
  readonly ends: readonly [begin: readonly number[], end: readonly number[]];
  /** Whether words have their tokens of the whole text; results of earlier releases encode each word by itself. */
  readonly keepsTokens?: boolean | undefined;
}

export interface TokenRow {
  /** The row's tokens, filled up with -1. */
  readonly ids: Int32Array;
  readonly words: readonly WordTokens[];
}

/**
 * Cuts a text into rows of whole words, so that nothing of a long text is lost. `overlap`: how many tokens of the end
 * of a row the next one repeats.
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
    // There has to be room for at least one word more.
    const sharedMax = Math.min(overlap, room - sizeOf(next));
    let shared = 0;
    for (first = next; first > 0 && shared + sizeOf(first - 1) <= sharedMax; first--) shared += sizeOf(first - 1);
  }
  return rows;
}

/** Letters and digits together, and each other sign by itself. */
const earlierWords = /[\p{L}\p{M}\p{N}]+|[^\s\p{L}\p{M}\p{N}]/gu;

/** Words as earlier releases have encoded them. */
function wordsByThemselves(text: string, encodePart: WordEncoder['encodePart']): EncodedWord[] {
  let before = 0;
  return Array.from(text.matchAll(earlierWords)).flatMap(({ 0: word, index }) => {
    // A word is encoded with the space before it, which is a part of the token in GPT-2's and RoBERTa's tables.
    const end = index + word.length;
    const ids = encodePart(text.slice(before, end));
    before = end;
    return ids.length === 0 ? [] : [{ start: index, end, ids }];
  });
}

/** The words of a text's first row, which a network sees; their places are characters of the text as it was given. */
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
 * The class of each token in a row. `spans`: labelled pieces of the text, as boxes of one line, by characters. Only the
 * first token of a word is labelled.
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
