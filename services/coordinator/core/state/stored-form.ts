// Serializes the job state for JetStream KV: versioned, limited in size, and without the pending reports.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import type { EngineClass__Output } from '@thaw/proto/gen/thaw/v1/EngineClass.ts';
import { reviveSums } from './epoch-sums.ts';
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
  const stored = JSON.parse(new TextDecoder().decode(bytes), reviveSums) as Omit<JobState, 'pending' | 'version'> & {
    readonly version: number;
  };
  if (!(stored.version >= jobStateVersionMin && stored.version <= jobStateVersion)) {
    throw new ThawError(
      'VersionUnknown',
      `the stored job state has version ${stored.version}; this Thaw supports versions ${jobStateVersionMin} to ${jobStateVersion}`,
    );
  }
  const engine = stored.engine && { ...stored.engine, engineClass: currentClass(stored.engine.engineClass) };
  return { ...stored, engine, plan: planOf(stored.plan), version: jobStateVersion, pending: nothingPending };
}

/** Converts the engine class of an older state, which names the addon that called TensorFlow, and no GPU. */
function currentClass(stored: Omit<EngineClass__Output, 'gpu'>): EngineClass__Output {
  const version = stored.version.replace(/^tfjs-node (\S+), (tensorflow \S+),/, '$2, tfjs $1,');
  return { gpu: '', ...stored, version };
}

/** Converts a plan of version 9 or older, which listed the names of classes and their samples. */
function planOf(stored: JobPlan): JobPlan {
  const classes: unknown = stored.classes;
  if (!Array.isArray(classes)) return stored;
  const { classSamples: _, ...plan } = stored as JobPlan & { readonly classSamples?: unknown };
  return { ...plan, classes: classes.length };
}

/**
 * Whether storing `b` is unnecessary once `a` is stored. Unchanged fields are identical objects. A shorter outbox needs
 * no write, because the event log deduplicates resent entries. A new entry also changes eventSequence.
 */
export function sameStored(a: JobState, b: JobState): boolean {
  const keys = Object.keys({ ...a, ...b }) as (keyof JobState)[];
  return keys.every((key) => key === 'pending' || key === 'outbox' || a[key] === b[key]);
}
