// A pool of reusable scratch buffers. V8 frees buffers late, so allocating one per tensor while iterating over a model
// would retain about 100 MB.

/** Minimum buffer capacity, so that buffers are rarely outgrown. Only pages that have been written use memory. */
const floatsMin = 2 ** 22;

/** Idle buffers, held weakly so that they can be garbage-collected. */
const spare: WeakRef<ArrayBuffer>[] = [];

/** Runs the generator `use` with exclusive access to `length` uninitialized values. */
export function* withScratch<T>(length: number, use: (scratch: Float32Array) => Iterable<T>): Iterable<T> {
  const last = spare.pop()?.deref();
  const isReusable = last !== undefined && last.byteLength >= 4 * length;
  const buffer = isReusable ? last : Buffer.allocUnsafeSlow(4 * Math.max(length, floatsMin)).buffer;
  try {
    yield* use(new Float32Array(buffer, 0, length));
  } finally {
    spare.push(new WeakRef(buffer));
  }
}
