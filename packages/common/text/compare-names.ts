// The order of tensor names, sample ids and classes, which is the same in every locale.

/** Orders by UTF-8 bytes, the same on every machine and locale. */
export function compareNames(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const [codeA, codeB] = [a.charCodeAt(i), b.charCodeAt(i)];
    if (codeA === codeB) continue;
    // UTF-16 orders differently only where half of a surrogate pair is compared.
    if (codeA >= firstSurrogate || codeB >= firstSurrogate) return Buffer.compare(Buffer.from(a), Buffer.from(b));
    return codeA - codeB;
  }
  return a.length - b.length;
}

const firstSurrogate = 0xd800;
