// Splits a text into words and aligns span labels with their tokens. A word's label is predicted at its first subword
// token, as in the transformers examples.

import { ignoreIndex, type LabeledBox, type Mask, type TextWord, type WordTokens } from '@thaw/common/labels/label.ts';
import { charactersIn } from '@thaw/common/text/characters.ts';
import { tagOf } from '../../objectives/token-classification/bio-tags.ts';
import type { Word } from '../../objectives/token-classification/decode-entities.ts';
import { type EncodedWord, encodedWords, type PartEncoder } from './encode-words.ts';
import { normalizeNewlines } from './read-text.ts';
import type { TextSettings } from './text-settings.ts';
import { identifiersIn } from './word-segmentation.ts';

export interface WordEncoder extends PartEncoder {
  /** The special tokens before and after a text. */
  readonly ends: readonly [begin: readonly number[], end: readonly number[]];
  /** Whether words are tokenized in context, instead of separately. */
  readonly keepsTokens?: boolean | undefined;
  /** Whether a mention, a hashtag or a name with underscores is one word. */
  readonly joinsIdentifiers?: boolean | undefined;
}

export interface TokenSequence {
  /** Token IDs, padded with -1. */
  readonly ids: Int32Array;
  readonly words: readonly WordTokens[];
}

/**
 * Splits a text into sequences at word boundaries instead of truncating it. `overlap` is the number of tokens that each
 * sequence repeats from the previous one.
 */
export function wordSequences(
  text: string,
  tokens: number,
  { overlap = 0, ...encoder }: WordEncoder & { readonly overlap?: number },
): TokenSequence[] {
  const [begin, end] = encoder.ends;
  const room = tokens - begin.length - end.length;
  const words = encodeWords(text, encoder).map(({ ids, ...word }) => ({ ...word, ids: ids.slice(0, room) }));
  const sizeOf = (position: number): number => words[position]?.ids.length ?? 0;
  const sequences: TokenSequence[] = [];
  let next = 0;
  for (let first = 0; next < words.length || sequences.length === 0; ) {
    let used = 0;
    for (next = first; next < words.length && used + sizeOf(next) <= room; next++) used += sizeOf(next);
    sequences.push(sequenceOfWords(words.slice(first, next), { tokens, begin, end }));
    // Leave room for at least one new word.
    const sharedMax = Math.min(overlap, room - sizeOf(next));
    let shared = 0;
    for (first = next; first > 0 && shared + sizeOf(first - 1) <= sharedMax; first--) shared += sizeOf(first - 1);
  }
  return sequences;
}

function encodeWords(text: string, { encodePart, unknown, keepsTokens, joinsIdentifiers }: WordEncoder): EncodedWord[] {
  if (!keepsTokens) return encodeWordsSeparately(text, encodePart);
  const words = encodedWords(text, { encodePart, unknown });
  return joinsIdentifiers ? joinWords(words, identifiersIn(text)) : words;
}

/** Merges the words of each span, and keeps their tokens. Both lists are in text order. */
function joinWords(words: readonly EncodedWord[], spans: readonly TextWord[]): EncodedWord[] {
  const joined: { start: number; end: number; ids: number[] }[] = [];
  let next = 0;
  for (const { start, end, ids } of words) {
    while ((spans[next]?.end ?? Infinity) <= start) next++;
    const last = joined.at(-1);
    const continuesSpan = (spans[next]?.start ?? Infinity) < start;
    if (last && continuesSpan && last.end === start) {
      last.end = end;
      for (const id of ids) last.ids.push(id);
    } else joined.push({ start, end, ids: [...ids] });
  }
  return joined;
}

/** Matches a run of letters and digits, or any other single non-space character. */
const plainWordPattern = /[\p{L}\p{M}\p{N}]+|[^\s\p{L}\p{M}\p{N}]/gu;

/** Tokenizes each word separately, for a model that was trained without `keepsTokens`. */
function encodeWordsSeparately(text: string, encodePart: WordEncoder['encodePart']): EncodedWord[] {
  let before = 0;
  return Array.from(text.matchAll(plainWordPattern)).flatMap(({ 0: word, index }) => {
    // Include the leading space, which is part of the token in the GPT-2 and RoBERTa vocabularies.
    const end = index + word.length;
    const ids = encodePart(text.slice(before, end));
    before = end;
    return ids.length === 0 ? [] : [{ start: index, end, ids }];
  });
}

/** Returns the words of the first sequence, which the model reads, with character offsets into the original text. */
export function visibleWords(
  text: string,
  { tokens, keepsTokens, joinsIdentifiers }: Pick<TextSettings, 'tokens' | 'keepsTokens' | 'joinsIdentifiers'>,
  { encodePart, ...others }: WordEncoder,
): Word[] {
  const encoder = { ...others, encodePart: (part: string) => encodePart(normalizeNewlines(part)) };
  const [first] = wordSequences(text, tokens, { ...encoder, keepsTokens, joinsIdentifiers });
  let [at, before] = [0, 0];
  return (first?.words ?? []).map(({ start, end, token }) => {
    const word = text.slice(start, end);
    const position = before + charactersIn(text.slice(at, start));
    [at, before] = [end, position + charactersIn(word)];
    return { text: word, start: position, end: before, token };
  });
}

interface SequenceLayout {
  readonly tokens: number;
  readonly begin: readonly number[];
  readonly end: readonly number[];
}

function sequenceOfWords(words: readonly EncodedWord[], { tokens, begin, end }: SequenceLayout): TokenSequence {
  const sequence = new Int32Array(tokens).fill(-1);
  sequence.set([...begin, ...words.flatMap(({ ids }) => ids), ...end]);
  let token = begin.length;
  const aligned = words.map(({ ids, ...word }) => {
    token += ids.length;
    return { ...word, token: token - ids.length, tokens: ids.length };
  });
  return { ids: sequence, words: aligned };
}

/**
 * Returns the BIO tag of each token. `spans` are entities, stored as boxes with character offsets. Only the first token
 * of a word is labeled.
 */
export function tagsOfSequence({ ids, words }: TokenSequence, spans: readonly LabeledBox[]): Mask {
  const classes = new Uint8Array(ids.length).fill(ignoreIndex);
  let last: LabeledBox | undefined;
  for (const { start, end, token } of words) {
    const span = spans.find(({ edges: [first, , spanEnd] }) => start < spanEnd && end > first);
    classes[token] = span ? tagOf(span.label, span !== last) : 0;
    last = span;
  }
  return { kind: 'mask', width: ids.length, height: 1, classes };
}
