// LRU eviction policy: removes expired entries, then the least recently used ones until the rest fit. Pure.

export interface Limits {
  readonly bytesMax: number;
  /** Time after which an unused entry expires. */
  readonly millisecondsMax: number;
  /** The current time in Unix milliseconds. */
  readonly now: number;
}

export interface EvictableEntry {
  readonly bytes: number;
  /** Time of last use, in Unix milliseconds. */
  readonly usedAt: number;
}

/** Returns the entries to evict. Once an entry does not fit, all older entries are evicted too. */
export function entriesToEvict<T extends EvictableEntry>(
  entries: readonly T[],
  { bytesMax, millisecondsMax, now }: Limits,
): T[] {
  let bytes = 0;
  let isFull = false;
  return [...entries]
    .sort((a, b) => b.usedAt - a.usedAt)
    .filter((entry) => {
      if (now - entry.usedAt > millisecondsMax) return true;
      isFull ||= bytes + entry.bytes > bytesMax;
      if (!isFull) bytes += entry.bytes;
      return isFull;
    });
}
