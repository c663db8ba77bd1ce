// Caches values derived from parts of the job state. The state is immutable, and a decision reuses the parts that it does
// not change, so a part's identity is a valid cache key.

export function memoized<Part extends object, Value extends object>(
  derive: (part: Part) => Value,
): (part: Part) => Value {
  const values = new WeakMap<Part, Value>();
  return (part) => {
    const value = values.get(part) ?? derive(part);
    values.set(part, value);
    return value;
  };
}

const toSet = memoized((incarnations: readonly string[]) => new Set(incarnations));

/** Whether a list of trainer incarnations contains this one. Repeated lookups take constant time. */
export function isListed(incarnations: readonly string[] | undefined, incarnation: string): boolean {
  return incarnations !== undefined && toSet(incarnations).has(incarnation);
}
