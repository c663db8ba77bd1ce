// Decodes the windows of a long video in batches, one batch ahead of their computation.

import { setImmediate as turn } from 'node:timers/promises';

/** Yields each batch with the number of its first window. */
export async function* windowBatches<T>(
  count: number,
  batchSize: number,
  decode: (window: number) => Promise<T>,
): AsyncGenerator<readonly [first: number, batch: readonly T[]]> {
  const batchAt = (first: number) =>
    Promise.all(Array.from({ length: Math.max(0, Math.min(batchSize, count - first)) }, (_, i) => decode(first + i)));
  let next = batchAt(0);
  for (let first = 0; first < count; first += batchSize) {
    const batch = await next;
    next = batchAt(first + batchSize);
    next.catch(() => undefined); // thrown when the batch is due
    // Computing blocks this thread, so the next reads must start first.
    await turn();
    yield [first, batch];
  }
}
