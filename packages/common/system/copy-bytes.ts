// A fast copy for vectors in shared memory. TypedArray.set() copies those word by word, and byte by byte if their
// alignments differ. Buffer.fill() calls memcpy, which is at least twice as fast.

/** Copies `source` to the start of `target`. The two must not overlap. */
export function copyBytes(target: ArrayBufferView, source: ArrayBufferView): void {
  const { buffer, byteOffset, byteLength } = source;
  if (byteLength > target.byteLength) throw new RangeError(`${byteLength} bytes do not fit into ${target.byteLength}`);
  if (byteLength === 0) return;
  Buffer.from(target.buffer, target.byteOffset, byteLength).fill(new Uint8Array(buffer, byteOffset, byteLength));
}
