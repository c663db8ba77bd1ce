// A fast non-cryptographic string hash, for duplicate checks in which a collision only costs an exact comparison.

/** A 53-bit hash from FNV-1a with two offset bases. */
export function textKey(text: string): number {
  let [a, b] = [0x811c9dc5, 0x9747b28c];
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    a = Math.imul(a ^ unit, 16777619);
    b = Math.imul(b ^ unit, 16777619);
  }
  return (a >>> 0) * 2 ** 21 + (b >>> 11);
}

/** Whether the strings may contain a duplicate. There are no false negatives. */
export function mayRepeat(texts: Iterable<string> & { readonly length: number }): boolean {
  const keys = new Float64Array(texts.length);
  let index = 0;
  for (const text of texts) {
    keys[index] = textKey(text);
    index += 1;
  }
  keys.sort();
  return keys.some((key, i) => i > 0 && key === keys[i - 1]);
}
