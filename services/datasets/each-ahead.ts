// Maps items concurrently and yields the results in order. Used to read many small files.

export async function* eachAhead<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  work: (item: T) => Promise<R>,
  atOnce = 32,
): AsyncGenerator<R> {
  const begun: Promise<R>[] = [];
  for await (const item of items) {
    const working = work(item);
    // A rejection is thrown later, when this item's result is awaited.
    working.catch(() => undefined);
    begun.push(working);
    if (begun.length >= atOnce) yield await (begun.shift() as Promise<R>);
  }
  for (const working of begun) yield await working;
}
