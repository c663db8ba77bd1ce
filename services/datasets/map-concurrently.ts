// Maps items concurrently and yields the results in order. Used to read many small files.

export async function* mapConcurrently<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  work: (item: T) => Promise<R>,
  concurrency = 32,
): AsyncGenerator<R> {
  const pending: Promise<R>[] = [];
  for await (const item of items) {
    const working = work(item);
    // A rejection is thrown later, when this item's result is awaited.
    working.catch(() => undefined);
    pending.push(working);
    if (pending.length >= concurrency) yield await (pending.shift() as Promise<R>);
  }
  for (const working of pending) yield await working;
}
