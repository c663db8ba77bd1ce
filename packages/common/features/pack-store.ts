// The interface of a place that stores packs: a folder, the coordinator's disk or a bucket. Any number of processes may
// use a store at once, because packs are immutable and appear atomically.

import { ThawError, toThawError } from '../errors/thaw-error.ts';
import type { Pack, PackLevel, PackRange } from './pack.ts';

/** The folder of the levels, below a cache folder or a bucket's prefix. */
export const featureFolder = 'features/v1';

/** A method throws StorageFailed if a disk may recover. After any other error, the job cannot continue. */
export interface PackStore {
  /** The names of the level's packs. */
  list(level: PackLevel): Promise<readonly string[]>;
  /** Reads ranges in the given order. A range is null if its pack is gone or too short. */
  read(level: PackLevel, ranges: readonly PackRange[]): Promise<readonly (Uint8Array | null)[]>;
  /** Stores a pack, whose bytes the caller gives up. Returns why the store refused it, or null. */
  write(level: PackLevel, pack: Pack): Promise<string | null>;
  /** Makes room for up to `bytes` by evicting levels whose keys are not `inUse`. Returns how many of the bytes fit. */
  reserve(inUse: readonly string[], bytes: number): Promise<number>;
}

/**
 * Handles the error of a read from a bucket. Returns null if the pack has expired, is too short or was replaced. Any other
 * refusal becomes StorageFailed, because a denied read must not pass for a cache miss.
 */
export function nullIfPackIsGone(thrown: unknown): null {
  const { code, message, data } = toThawError(thrown);
  if (code === 'BlobCorrupt' || code === 'DataInvalid' || data.status === 404 || data.status === 416) return null;
  throw code === 'SourceNotFound' ? new ThawError('StorageFailed', message) : thrown;
}
