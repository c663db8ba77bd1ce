// A checkpoint consists of the tensors after one step, stored by a trainer, and the schedule at that step. Together
// they resume training exactly. The checkpoint file is small and references the tensors by digest; a restore point
// references the file.

import type { Digest } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { numericsVersion } from '@thaw/job/settings-digests.ts';
import { migrateCheckpointFile } from '@thaw/results/migration/job-state.ts';
import { referencedStates } from './references.ts';
import type { Checkpoint, JobState, RestorePoint, Schedule, SeenBadSamples } from './state.ts';

/** Format version of a checkpoint file. */
const checkpointVersion = 4;
const checkpointVersionsRead: readonly unknown[] = [1, 2, 3, checkpointVersion];
const checkpointKind = 'thaw-snapshot';
/** Every checkpoint file begins with this text. */
export const checkpointPrefix = `{"kind":"${checkpointKind}"`;

/** Extracts the schedule's progress for a checkpoint. `latestState` is the newest stored training state. */
export function scheduleOf({ cursor, stages, latestState, startedAt, previousTask, baseline }: JobState): Schedule {
  return {
    cursor,
    stages,
    latestState,
    startedAt,
    ...(previousTask && { previousTask }),
    ...(baseline && { baseline }),
  };
}

export function restorePointOf(digest: Digest, checkpoint: Checkpoint): RestorePoint {
  const { stage, epoch } = checkpoint.schedule.cursor;
  return { digest, stage, epoch, step: checkpoint.step, states: statesIn(checkpoint) };
}

export function statesIn({ state, schedule }: Checkpoint): readonly Digest[] {
  return [...new Set([state.digest, ...referencedStates(schedule)])];
}

/** Serializes a checkpoint file. `badSamples` lists all unreadable samples so far. */
export function encodeCheckpoint(checkpoint: Checkpoint, badSamples: SeenBadSamples): string {
  return JSON.stringify({ kind: checkpointKind, version: checkpointVersion, numericsVersion, checkpoint, badSamples });
}

/** Parses a verified checkpoint file. Throws VersionUnknown for another format, or newer numerics. */
export function decodeCheckpoint(
  text: string,
  what: string,
): { readonly checkpoint: Checkpoint; readonly badSamples: SeenBadSamples } {
  const file = JSON.parse(text) as Record<string, unknown>;
  if (file.kind !== checkpointKind || !checkpointVersionsRead.includes(file.version)) {
    const found = `${file.kind ?? 'no kind'} version ${file.version ?? 'none'}`;
    throw new ThawError(
      'VersionUnknown',
      `${what}: found ${found}; expected ${checkpointKind} version ${checkpointVersionsRead[0]} to ${checkpointVersion}`,
    );
  }
  if (!(Number(file.numericsVersion) <= numericsVersion)) {
    throw new ThawError(
      'VersionUnknown',
      `${what}: found numerics version ${file.numericsVersion}, but this Thaw uses version ${numericsVersion}; ` +
        'finish the run with the Thaw version that started it',
    );
  }
  const current: unknown = file.version === checkpointVersion ? file : migrateCheckpointFile(file);
  return current as { checkpoint: Checkpoint; badSamples: SeenBadSamples };
}
