// Tracks the time that each cache level costs and saves. Totals span all directives, because a level is timed during
// one and read during many. The savings are an estimate for metrics and the report; training does not depend on them.

import type { Level } from './level.ts';

export interface Timing {
  seconds: number;
  rows: number;
}

export interface LevelCosts {
  /** Time for computing rows from samples, reading them included. */
  readonly fromInput: Timing;
  /** Time for computing rows from a stored boundary. */
  readonly fromCached: Timing;
  /** Time for reading rows from disk; reading from memory counts as nothing. */
  readSeconds: number;
  /** The number of cache hits, and the number of rows computed to fill the cache. */
  served: number;
  filled: number;
}

/** Costs of levels, by the level's key. */
export type CostsByLevel = Map<string, LevelCosts>;

export interface Savings {
  /** Uses of a row beyond the one that it was computed for. */
  readonly samples: number;
  readonly seconds: number;
}

export function costsOf(costs: CostsByLevel, { key }: Pick<Level, 'key'>): LevelCosts {
  const known = costs.get(key);
  if (known) return known;
  const none = { fromInput: { seconds: 0, rows: 0 }, fromCached: { seconds: 0, rows: 0 } };
  const added = { ...none, readSeconds: 0, served: 0, filled: 0 };
  costs.set(key, added);
  return added;
}

export function addTiming(timing: Timing, seconds: number, rows: number): void {
  timing.seconds += seconds;
  timing.rows += rows;
}

/** Seconds for one row; 0 where none was timed. */
export function rowSeconds({ seconds, rows }: Timing): number {
  return rows > 0 ? seconds / rows : 0;
}

/**
 * Estimates the savings: samples served x (compute time - read time per sample), summed over levels. A level that was
 * only filled as a by-product of another level's forward pass contributes samples but no seconds.
 */
export function savingsOf(costs: CostsByLevel): Savings {
  let samples = 0;
  let seconds = 0;
  for (const { fromInput, fromCached, readSeconds, served, filled } of costs.values()) {
    const saved = Math.max(0, served - filled);
    const secondsPerRow = rowSeconds(fromInput.rows > 0 ? fromInput : fromCached);
    samples += saved;
    seconds += Math.max(0, saved * secondsPerRow - readSeconds);
  }
  return { samples, seconds };
}
