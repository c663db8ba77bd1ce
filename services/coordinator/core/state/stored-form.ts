// Serializes the job state for JetStream KV: versioned, limited in size, and without the pending reports.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { migrateState } from '@thaw/results/migration/job-state.ts';
import { nothingPending } from './pending.ts';
import { type JobState, jobStateVersion, jobStateVersionMin } from './state.ts';

export const stateBytesMax = 512 * 1024;

export function encodeState(state: JobState): Uint8Array {
  const { pending: _, ...stored } = state;
  const bytes = new TextEncoder().encode(JSON.stringify(stored));
  if (bytes.length > stateBytesMax) {
    throw new ThawError('Internal', `the job state has ${bytes.length} bytes; the limit is ${stateBytesMax}`);
  }
  return bytes;
}

export function decodeState(bytes: Uint8Array): JobState {
  const stored = JSON.parse(new TextDecoder().decode(bytes)) as { readonly version: number };
  if (!(stored.version >= jobStateVersionMin && stored.version <= jobStateVersion)) {
    throw new ThawError(
      'VersionUnknown',
      `the stored job state has version ${stored.version}; this Thaw supports versions ${jobStateVersionMin} to ${jobStateVersion}`,
    );
  }
  const state: unknown = stored.version < jobStateVersion ? migrateState(stored) : stored;
  return { ...(state as JobState), version: jobStateVersion, pending: nothingPending };
}

/**
 * Whether storing `b` is unnecessary once `a` is stored. Unchanged fields are identical objects. A shorter outbox needs
 * no write, because the event log deduplicates resent entries. A new entry also changes eventSequence.
 */
export function sameStored(a: JobState, b: JobState): boolean {
  const keys = Object.keys({ ...a, ...b }) as (keyof JobState)[];
  return keys.every((key) => key === 'pending' || key === 'outbox' || a[key] === b[key]);
}
