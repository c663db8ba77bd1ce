// Measures how many of the requested rows fit in the cache, and formats the message for a partial fit.

import type { FeatureStore } from './feature-store.ts';
import type { Level, SampleRef } from './level.ts';

export interface StoreFit {
  /** `features`, `pixels` or `copies`. */
  readonly what: string;
  /** Number of requested rows that are cached. */
  readonly cached: number;
  /** Number of requested rows. */
  readonly wanted: number;
  readonly cachedBytes: number;
  readonly wantedBytes: number;
  /** Whether rows are also cached on disk. */
  readonly disk: 'none' | 'used';
}

export function fitOf(store: FeatureStore, level: Level, refs: readonly SampleRef[]): Omit<StoreFit, 'what'> {
  const { rowBytes } = level;
  const cached = refs.filter((ref) => store.tierOf(level, ref) !== null).length;
  const wanted = refs.length;
  const disk = store.tiers.length === 0 ? 'none' : 'used';
  return { cached, wanted, cachedBytes: cached * rowBytes, wantedBytes: wanted * rowBytes, disk };
}

/** Formats the cached fraction for the log. */
export function fitText({ what, cached, wanted, cachedBytes, wantedBytes, disk }: StoreFit): string {
  const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(1);
  const where = disk === 'used' ? 'in memory and on disk' : 'in memory';
  const again = what === 'features' ? 'computed again' : 'decoded again';
  return (
    `the ${what} of ${cached} of ${wanted} samples fit ${where} (${megabytes(cachedBytes)} MB of ` +
    `${megabytes(wantedBytes)} MB); the others are ${again} in every epoch`
  );
}
