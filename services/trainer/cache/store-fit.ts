// Measures how many of the requested rows fit in the cache, and formats the message for a partial fit.

import type { FeatureStore } from './feature-store.ts';
import type { Level, SampleRef } from './level.ts';

export interface StoreFit {
  readonly what: 'features' | 'pixels';
  /** Number of requested rows that are cached. */
  readonly held: number;
  /** Number of requested rows. */
  readonly wanted: number;
  readonly heldBytes: number;
  readonly wantedBytes: number;
  /** Whether rows are also cached on disk. `left` means that the level is disabled in every folder. */
  readonly disk: 'none' | 'used' | 'left';
}

export function fitOf(store: FeatureStore, level: Level, refs: readonly SampleRef[]): Omit<StoreFit, 'what'> {
  const { rowBytes } = level;
  const held = refs.filter((ref) => store.tierOf(level, ref) !== null).length;
  const wanted = refs.length;
  const folderStatus = store.folders.every((folder) => folder.isDisabled(level)) ? 'left' : 'used';
  const disk = store.folders.length === 0 ? 'none' : folderStatus;
  return { held, wanted, heldBytes: held * rowBytes, wantedBytes: wanted * rowBytes, disk };
}

/** Formats the cached fraction for the log. */
export function fitText({ what, held, wanted, heldBytes, wantedBytes, disk }: StoreFit): string {
  const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(1);
  const where = disk === 'used' ? 'in memory and on disk' : 'in memory';
  const again = what === 'features' ? 'computed again' : 'decoded again';
  const instead = disk === 'left' ? ', and not read from disk' : '';
  return (
    `the ${what} of ${held} of ${wanted} samples fit ${where} (${megabytes(heldBytes)} MB of ` +
    `${megabytes(wantedBytes)} MB); the others are ${again} in every epoch${instead}`
  );
}
