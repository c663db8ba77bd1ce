// Decides a column's type from all of its values, so that a few odd rows neither decide nor prevent it.

/** The fraction of a column's values that decides its type. */
const typicalMin = 0.9;
/** If this many leading values all fail, the rest of a large table is not parsed. */
const leadingOddMax = 500;

/** Whether nearly all values pass a test. From four values on, one may always fail. False without values. */
export function areTypically<Value>(values: Iterable<Value>, test: (value: Value) => unknown): boolean {
  let [count, odd] = [0, 0];
  for (const value of values) {
    count += 1;
    if (!test(value)) odd += 1;
    if (odd === leadingOddMax && odd === count) return false;
  }
  return count > 0 && areExceptions(odd, count);
}

/** Whether `odd` of `count` values are too few to affect how the others are read. */
export function areExceptions(odd: number, count: number): boolean {
  return count - odd >= typicalMin * count || (odd === 1 && count > 3);
}

/** Returns at most `count` items at even distances. */
export function spread<Item>(items: readonly Item[], count: number): Item[] {
  const length = Math.min(count, items.length);
  return Array.from({ length }, (_, i) => items[Math.floor((i * items.length) / length)] as Item);
}
