// pycocotools' compressed run-length encoding (RLE). Each character holds five value bits and a continuation bit. After
// the third count, each value is the difference from the count two positions earlier.

/** Whether a text has only the encoding's characters, and does not end within a count. */
export function isCocoRle(text: string): boolean {
  return !/[^0-o]|[P-o]$/.test(text);
}

export function decodeCocoRle(text: string): number[] {
  const counts: number[] = [];
  for (let at = 0; at < text.length; ) {
    let [value, factor, charBits] = [0, 1, 32];
    while (charBits & 32) {
      charBits = text.charCodeAt(at++) - 48;
      value += (charBits & 31) * factor;
      factor *= 32;
    }
    if (charBits & 16) value -= factor;
    counts.push(counts.length > 2 ? value + (counts.at(-2) as number) : value);
  }
  return counts;
}

export function encodeCocoRle(counts: readonly number[]): string {
  let text = '';
  for (const [i, count] of counts.entries()) {
    let rest = i > 2 ? count - (counts[i - 2] as number) : count;
    for (let hasMore = true; hasMore; ) {
      const higher = Math.floor(rest / 32);
      const bits = rest - 32 * higher;
      rest = higher;
      hasMore = rest !== (bits & 16 ? -1 : 0);
      text += String.fromCharCode(48 + bits + (hasMore ? 32 : 0));
    }
  }
  return text;
}
