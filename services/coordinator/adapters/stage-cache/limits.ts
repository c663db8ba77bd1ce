// Decides which things of a cache have to be removed: all that were unused for too long, and then those used longest
// ago until the rest fits. Pure.

export interface Limits {
  readonly bytesMax: number;
  /** Time after which an unused thing is removed. */
  readonly millisecondsMax: number;
  /** The current time in milliseconds since 1970. */
  readonly now: number;
}

export interface Used {
  readonly bytes: number;
  /** When the thing was last used, in milliseconds since 1970. */
  readonly usedAt: number;
}

/** The things to remove. Once one does not fit, no older one stays either. */
export function beyondLimits<T extends Used>(things: readonly T[], { bytesMax, millisecondsMax, now }: Limits): T[] {
  let bytes = 0;
  let isFull = false;
  return [...things]
    .sort((a, b) => b.usedAt - a.usedAt)
    .filter((thing) => {
      if (now - thing.usedAt > millisecondsMax) return true;
      isFull ||= bytes + thing.bytes > bytesMax;
      if (!isFull) bytes += thing.bytes;
      return isFull;
    });
}
