// Lends memory that is used again and again. V8 frees a dropped buffer late: with a new one for each tensor, a process
// that goes through a network holds a hundred megabytes of them.

/** Least values that a buffer has room for, so that few are outgrown. Only the pages that were written to take memory. */
const floatsMin = 2 ** 22;

/** Buffers that nobody uses, until their memory is collected. */
const spare: WeakRef<ArrayBuffer>[] = [];

/** Yields what `use` yields, which has `length` values of any content to itself until it ends. */
export function* withScratch<T>(length: number, use: (scratch: Float32Array) => Iterable<T>): Iterable<T> {
  const last = spare.pop()?.deref();
  const isEnough = last !== undefined && last.byteLength >= 4 * length;
  const buffer = isEnough ? last : Buffer.allocUnsafeSlow(4 * Math.max(length, floatsMin)).buffer;
  try {
    yield* use(new Float32Array(buffer, 0, length));
  } finally {
    spare.push(new WeakRef(buffer));
  }
}
