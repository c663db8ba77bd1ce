// The memory tier of the feature cache: several levels under one budget. A fill first allocates the budget by priority,
// so rows cached for a later stage never displace rows that the current stage reads in every epoch.

import { type Demand, type Entry, type Level, type Row, refKey, type SampleRef } from '../level.ts';

export interface MemoryRows {
  get(level: Level, ref: SampleRef): Row | undefined;
  /** Copies entries that fit the level's share and are not there yet. */
  put(level: Level, entries: readonly Entry[]): void;
  /**
   * Allocates the budget in the given order: each level keeps its rows and gets room for the missing ones. Unlisted
   * levels share the remainder. Rows beyond a level's share are evicted, oldest first.
   */
  reserveLevels(demands: readonly Demand[]): void;
  /** How many rows the level's share still has room for. */
  roomFor(level: Level): number;
  /** Evicts every level that is not listed. */
  retain(levels: readonly Level[]): void;
  /** Forgets which samples were unreadable. `badRowDrops` counts the calls, for those that hold rows elsewhere. */
  dropBadRows(): void;
  readonly badRowDrops: number;
  readonly bytes: number;
}

interface CachedLevel {
  readonly rowBytes: number;
  readonly rows: Map<string, Row>;
  bytes: number;
  /** The level's share of the memory budget. */
  shareBytes: number;
}

export function memoryRows(budgetBytes: number): MemoryRows {
  const levels = new Map<string, CachedLevel>();
  let badRowDrops = 0;
  const cachedLevelOf = ({ key, rowBytes }: Level): CachedLevel => {
    const known = levels.get(key);
    if (known) return known;
    const cached: CachedLevel = { rowBytes, rows: new Map(), bytes: 0, shareBytes: 0 };
    levels.set(key, cached);
    return cached;
  };
  return {
    get: ({ key }, ref) => levels.get(key)?.rows.get(refKey(ref)),
    put(level, entries) {
      const cached = cachedLevelOf(level);
      for (const [ref, row] of entries) {
        const size = row === 'bad' ? 0 : level.rowBytes;
        const key = refKey(ref);
        if (cached.rows.has(key) || cached.bytes + size > cached.shareBytes) continue;
        cached.rows.set(key, row === 'bad' ? row : new Uint8Array(row));
        cached.bytes += size;
      }
    },
    reserveLevels(demands) {
      let left = budgetBytes;
      const demanded = demands.map(({ level, refs }) => {
        const cached = cachedLevelOf(level);
        return { cached, lacking: refs.filter((ref) => !cached.rows.has(refKey(ref))).length };
      });
      const others = [...levels.values()].filter((cached) => !demanded.some((one) => one.cached === cached));
      for (const { cached, lacking } of [...demanded, ...others.map((cached) => ({ cached, lacking: 0 }))]) {
        cached.shareBytes = Math.min(left, cached.bytes + lacking * cached.rowBytes);
        dropBeyondShare(cached);
        left -= cached.shareBytes;
      }
    },
    roomFor: ({ key, rowBytes }) => {
      const cached = levels.get(key);
      return cached ? Math.floor((cached.shareBytes - cached.bytes) / rowBytes) : 0;
    },
    retain(retained) {
      const keys = new Set(retained.map(({ key }) => key));
      for (const key of levels.keys()) if (!keys.has(key)) levels.delete(key);
    },
    dropBadRows() {
      badRowDrops += 1;
      for (const { rows } of levels.values()) for (const [key, row] of rows) if (row === 'bad') rows.delete(key);
    },
    get badRowDrops() {
      return badRowDrops;
    },
    get bytes() {
      return [...levels.values()].reduce((sum, { bytes }) => sum + bytes, 0);
    },
  };
}

function dropBeyondShare(cached: CachedLevel): void {
  for (const [key, row] of cached.rows) {
    if (cached.bytes <= cached.shareBytes) return;
    cached.rows.delete(key);
    cached.bytes -= row === 'bad' ? 0 : cached.rowBytes;
  }
}
