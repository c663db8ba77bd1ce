// MinHash fingerprints for near-duplicate texts (Broder, 1997): the smallest hashes of a sequence's token n-grams
// (shingles). The fraction of shared hashes estimates the Jaccard similarity, regardless of where the shingles occur.

import { textKey } from '@thaw/common/text/text-key.ts';
import type { Fingerprints } from '../modality.ts';
import { wordsIn } from './word-segmentation.ts';

/** Tokens per shingle. Shorter shingles also occur in unrelated texts. */
const shingleTokens = 5;
/** Minimum number of shingles for a fingerprint. Shorter texts are phrases, many of which are similar. */
const shinglesMin = 16;
const sketchSize = 64;
/** Minimum Jaccard similarity of near-duplicates. Licenses derived from one another reach 0.5. */
const similarityMin = 0.7;

/** Compares texts. A fingerprint is a sorted array of distinct hashes. */
export const textFingerprints: Fingerprints<Uint32Array> = {
  async of(bytes) {
    const tokens = new Int32Array(Uint8Array.from(bytes).buffer).filter((token) => token >= 0);
    const hashes = new Set<number>();
    for (let start = 0; start + shingleTokens <= tokens.length; start++) hashes.add(hashOf(tokens, start));
    return hashes.size < shinglesMin ? null : Uint32Array.from(hashes).sort().slice(0, sketchSize);
  },
  likeness(one, other) {
    const sampleSize = Math.min(sketchSize, one.length, other.length);
    let [shared, compared, i, j] = [0, 0, 0, 0];
    for (; compared < sampleSize; compared++) {
      const [a, b] = [one[i] ?? Number.POSITIVE_INFINITY, other[j] ?? Number.POSITIVE_INFINITY];
      if (a === b) shared += 1;
      if (a <= b) i += 1;
      if (b <= a) j += 1;
    }
    const similarity = shared / sampleSize;
    return similarity >= similarityMin ? similarity : null;
  },
};

/** Hashes each word to a token ID, so that texts can be compared without a tokenizer. */
export function hashedWords(text: string): Uint8Array {
  const words = wordsIn(text).map(({ start, end }) => textKey(text.slice(start, end)) % tokensMax);
  return new Uint8Array(Int32Array.from(words).buffer);
}

/** Upper bound on hashed token IDs, far above the size of any vocabulary. */
const tokensMax = 2 ** 31;

/**
 * Hashes a shingle with FNV-1a, then applies MurmurHash3's finalizer so that the smallest hashes are a uniform sample.
 */
function hashOf(tokens: Int32Array, start: number): number {
  let hash = 0x811c9dc5;
  for (let i = start; i < start + shingleTokens; i++) hash = Math.imul(hash ^ (tokens[i] as number), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
