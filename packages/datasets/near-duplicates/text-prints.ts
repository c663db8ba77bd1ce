// Finds near-duplicate texts by one-permutation MinHash (Li, Owen and Zhang, 2012) over runs of five tokens (ADR 55). The
// time is linear in the number of texts. Models store these fingerprints, so `textRules` must change with them. Pure.

import type { PrintRecord } from '@thaw/common/data/print-record.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { isUnspaced } from '@thaw/tasks/modalities/texts/word-segmentation.ts';

const bins = 32;
/** A fingerprint has the smallest hash in each bin, or 0, and then a 64-bit hash of all tokens. */
export const printWords = bins + 2;
export const textRules = { rules: 'texts 1', rowBytes: printWords * Uint32Array.BYTES_PER_ELEMENT };

/** Shorter runs also occur in unrelated texts. */
const shingleTokens = 5;
/** The least Jaccard similarity of near-duplicates. Licenses derived from one another reach 0.5. */
const similarityMin = 0.7;
/** Texts with fewer equal bins are phrases, many of which are similar. They match only if all their tokens are equal. */
const sharedBinsMin = 8;
/** A run that is in more texts belongs to a template, such as a system prompt, and is no evidence. */
const textsPerRunMax = 16;

/** Returns the fingerprint of a text, regardless of its letter case and white space. That of an empty text has only zeros. */
export function textPrint(text: string): Uint32Array {
  const [print, tokens] = [new Uint32Array(printWords), tokensOf(text.normalize().toLowerCase())];
  for (let end = shingleTokens; end <= tokens.length; end++) {
    const hash = hashOf(tokens, end - shingleTokens, end) >>> 0;
    const least = print[hash % bins] as number;
    if (least === 0 || hash < least) print[hash % bins] = hash;
  }
  if (tokens.length > 0)
    print.set([hashOf(tokens, 0, tokens.length) | 1, hashOf(tokens.reverse(), 0, tokens.length)], bins);
  return print;
}

/** Returns pairs of rows, the earlier one first, that connect all near-duplicates in `prints`: [texts, printWords]. */
export function similarTexts(prints: Uint32Array): [number, number][] {
  const rows = prints.length / printWords;
  const own = prints.slice();
  const sharedMax = Math.min(textsPerRunMax, Math.max(2, rows / 4));
  const firsts = new FirstRows(rows);
  const pairs: [number, number][] = [];
  const isEqual = (one: number, other: number) =>
    prints[one * printWords + bins + 1] === prints[other * printWords + bins + 1];
  for (const [row, first] of firsts.of(prints, bins, isEqual).entries()) {
    if (first === row) continue;
    pairs.push([first, row]);
    // Equal texts count once, or their runs would look like a template.
    own.fill(0, row * printWords, (row + 1) * printWords);
  }
  for (let bin = 0; bin < bins; bin++) {
    const [firstOf, counts] = [firsts.of(own, bin), new Uint32Array(rows)];
    for (const first of firstOf) (counts[first] as number) += 1;
    for (let row = 0; row < rows; row++)
      if ((counts[firstOf[row] as number] as number) > sharedMax) own[row * printWords + bin] = 0;
  }
  const latest = new Int32Array(rows).fill(-1);
  for (let bin = 0; bin < bins; bin++) {
    const firstOf = firsts.of(own, bin);
    for (let row = 0; row < rows; row++) {
      const first = firstOf[row] as number;
      if (first === row || latest[row] === first) continue;
      latest[row] = first;
      if (areSimilar(own, first, row)) pairs.push([first, row]);
    }
  }
  return pairs;
}

/** Returns the rows of `prints` that are near-duplicates of a text in the record. */
export function textsSeenIn(record: PrintRecord, prints: Uint32Array): Set<number> {
  const all = new Uint32Array((record.prints.length + prints.byteLength) / Uint32Array.BYTES_PER_ELEMENT);
  viewBytes(all).set(record.prints);
  all.set(prints, all.length - prints.length);
  const [known, seen] = [record.labels.length, new Set<number>()];
  const pairs = similarTexts(all);
  for (const [first, row] of pairs) if (first < known && row >= known) seen.add(row - known);
  // Of several equal texts, only the first one is compared with the record.
  for (const [first, row] of pairs) if (seen.has(first - known)) seen.add(row - known);
  return seen;
}

function areSimilar(prints: Uint32Array, one: number, other: number): boolean {
  let [shared, filled] = [0, 0];
  for (let bin = 0; bin < bins; bin++) {
    const [a, b] = [prints[one * printWords + bin], prints[other * printWords + bin]];
    if (a !== 0 || b !== 0) filled += 1;
    if (a !== 0 && a === b) shared += 1;
  }
  return shared >= sharedBinsMin && shared >= similarityMin * filled;
}

/** A hash table with open addressing, because a Map of millions of values is slow. */
class FirstRows {
  readonly #slots: Int32Array;
  readonly #firsts: Uint32Array;

  constructor(rows: number) {
    this.#slots = new Int32Array(2 * rows + 1);
    this.#firsts = new Uint32Array(rows);
  }

  /** Maps each row to the first one with the same value in a column. A 0 equals nothing. The next call reuses the array. */
  of(prints: Uint32Array, column: number, isEqual = (_one: number, _other: number) => true): Uint32Array {
    const [slots, firsts] = [this.#slots.fill(-1), this.#firsts];
    for (let row = 0; row < firsts.length; row++) {
      const value = prints[row * printWords + column] as number;
      firsts[row] = row;
      if (value === 0) continue;
      let slot = value % slots.length;
      for (let first = slots[slot] as number; first >= 0; first = slots[slot] as number) {
        if (prints[first * printWords + column] === value && isEqual(first, row)) break;
        slot = (slot + 1) % slots.length;
      }
      if (slots[slot] === -1) slots[slot] = row;
      firsts[row] = slots[slot] as number;
    }
    return firsts;
  }
}

const kinds = { unknown: 0, space: 1, letter: 2, symbol: 3 };
const kindByCode = new Uint8Array(2 ** 16);

/** Hashes the words and symbols. This loop is several times as fast as wordsIn(), and runs over the whole dataset. */
function tokensOf(text: string): number[] {
  const tokens: number[] = [];
  let word = 0;
  for (let i = 0; i <= text.length; i++) {
    const code = i < text.length ? text.charCodeAt(i) : 32;
    kindByCode[code] ||= kindOf(String.fromCharCode(code));
    const kind = kindByCode[code];
    if (kind === kinds.letter) {
      word = Math.imul((word || 0x811c9dc5) ^ code, 0x01000193);
      continue;
    }
    if (word !== 0) tokens.push(word);
    if (kind === kinds.symbol) tokens.push(code);
    word = 0;
  }
  return tokens;
}

function kindOf(character: string): number {
  if (/\s/.test(character)) return kinds.space;
  return /[\p{L}\p{M}\p{N}]/u.test(character) && !isUnspaced(character) ? kinds.letter : kinds.symbol;
}

/** MurmurHash3's mixing, so that the smallest hashes are a uniform sample. */
function hashOf(tokens: readonly number[], start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let i = start; i < end; i++) {
    hash = Math.imul(hash ^ (tokens[i] as number), 0x85ebca6b);
    hash ^= hash >>> 13;
  }
  hash = Math.imul(hash, 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
