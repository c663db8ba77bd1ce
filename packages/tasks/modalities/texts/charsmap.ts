// SentencePiece normalization (Kudo and Richardson, 2018) with the tokenizer's precompiled charsmap. The tokenizers
// package substitutes a Unicode normalization form, which gives different tokens for some scripts.

/** Matches a character with its combining marks, which approximates Unicode graphemes well for short ones. */
const graphemes = /\r\n|[^\p{C}\p{Zl}\p{Zp}][\p{M}\u200c-\u200d\uff9e\uff9f]+|./gsu;
/** Graphemes with more bytes than this are looked up one character at a time. */
const graphemeBytesMax = 5;

/** A normalizer, or a sequence of normalizers. */
interface Normalizer {
  readonly charsmap?: string | null;
  readonly normalizers?: readonly Normalizer[];
  normalize(text: string): string;
}

/** Patches a tokenizer's normalizer to use its precompiled charsmap. Returns whether it has one. */
export function patchCharsmap(normalizer: unknown): boolean {
  const step = (normalizer ?? {}) as Normalizer;
  const isPatched = (step.normalizers ?? []).map(patchCharsmap).includes(true);
  if (!step.charsmap) return isPatched;
  step.normalize = openCharsmap(step.charsmap);
  return true;
}

/**
 * Parses a charsmap: a length, a double-array trie (Aoe, 1989) of UTF-8 keys, and null-terminated replacement strings.
 * Returns the normalization function.
 */
export function openCharsmap(base64: string): (text: string) => string {
  const table = Buffer.from(base64, 'base64');
  const length = table.readUInt32LE(0);
  const units = Uint32Array.from({ length: length / 4 }, (_, i) => table.readUInt32LE(4 * (i + 1)));
  const replacements = table.subarray(4 + length);

  /** Returns the replacement for the grapheme's shortest prefix in the trie, or null. */
  function replacementOf(grapheme: Buffer): string | null {
    let node = offsetOf(units[0]);
    for (const byte of grapheme) {
      node ^= byte;
      const unit = units[node] ?? 0;
      if ((unit & 0x800000ff) !== byte) return null;
      node ^= offsetOf(unit);
      if ((unit & 0x100) === 0) continue;
      const start = (units[node] ?? 0) & 0x7fffffff;
      return replacements.toString('utf8', start, replacements.indexOf(0, start));
    }
    return null;
  }

  const replaced = (letters: string): string => replacementOf(Buffer.from(letters)) ?? letters;
  return (text) =>
    text.replace(graphemes, (grapheme) => {
      // The rest of the grapheme after that prefix is dropped, because the models were trained that way.
      const whole = Buffer.byteLength(grapheme) <= graphemeBytesMax ? replacementOf(Buffer.from(grapheme)) : null;
      return whole ?? Array.from(grapheme, replaced).join('');
    });
}

function offsetOf(unit = 0): number {
  return (unit >>> 10) << ((unit & 0x200) >>> 6);
}
