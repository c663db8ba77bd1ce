// Blob garbage collection: finds the blobs that a job needs besides its artifacts. Blobs that a decision leaves
// unreferenced are deleted once the decision is stored.

import type { Digest } from '@thaw/common/data/digest.ts';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import { lastAcceptedStage } from './accepted-stages.ts';
import type { Effect } from './events.ts';
import type { JobState, Work } from './state.ts';

/**
 * Digests of the states that a schedule references: the newest state, the current stage's best and initial states, and
 * the best state of the last earlier stage that was not rolled back (in case the current one is). Older states are
 * never needed, and a reused stage has no others.
 */
export function referencedStates({ stages, latestState }: Pick<JobState, 'stages' | 'latestState'>): readonly Digest[] {
  const current = stages.at(-1);
  const before = lastAcceptedStage(stages.slice(0, -1));
  return [latestState, current?.best?.stored, before?.best?.stored, current?.entry].flatMap(
    (stored) => stored?.digest ?? [],
  );
}

/** Digests of all stored states and checkpoints that the job needs, also those that unfinished checkpoints refer to. */
export function referenced(state: JobState): ReadonlySet<string> {
  const { restorePoints, pending, directive } = state;
  const points = restorePoints.flatMap(({ digest, states }) => [digest, ...states]);
  const awaited = pending.schedules.flatMap(({ schedule }) => referencedStates(schedule));
  const written = pending.writing.flatMap((checkpoint) => [
    checkpoint.state.digest,
    ...referencedStates(checkpoint.schedule),
  ]);
  const restored = restoredBy(directive?.work);
  return new Set([...points, ...restored, ...awaited, ...written, ...referencedStates(state)]);
}

/** The state that training starts from, even if all members have already restored it. */
function restoredBy(work: Work | undefined): readonly string[] {
  const train = work && 'train' in work ? work.train : null;
  return train && !['', sourceState].includes(train.restoreDigest) ? [train.restoreDigest] : [];
}

/** Returns a `discard` effect for each blob that `before` references and `after` does not. */
export function discards(before: JobState, after: JobState): readonly Effect[] {
  const isSame =
    before.restorePoints === after.restorePoints &&
    before.directive === after.directive &&
    before.stages === after.stages &&
    before.latestState === after.latestState &&
    before.pending.schedules === after.pending.schedules &&
    before.pending.writing === after.pending.writing;
  if (isSame) return [];
  const needed = referenced(after);
  const useless = [...referenced(before)].filter((digest) => !needed.has(digest));
  return useless.map((digest) => ({ kind: 'discard', digest }));
}
