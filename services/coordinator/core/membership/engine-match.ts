// Decides whether a trainer computes the same results as the job's earlier trainers. The hardware must be equal, because
// the determinism check cannot run every kernel. Library versions may differ if the check's digests are equal.

import { canonicalJson } from '@thaw/common/data/digest.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { record } from '../state/event-log.ts';
import type { JobEngine, Member } from '../state/member.ts';
import type { JobState } from '../state/state.ts';

/** Describes how two engines differ, or returns null if their results are bitwise identical. */
export function engineDifference(job: JobEngine, trainer: JobEngine): string | null {
  const cause = causeOfDifference(job, trainer);
  return cause && `${cause}. Trainer: ${describeEngine(trainer)}. Job: ${describeEngine(job)}`;
}

function causeOfDifference(job: JobEngine, trainer: JobEngine): string | null {
  const withoutVersion = ({ engineClass }: JobEngine): string => canonicalJson({ ...engineClass, version: '' });
  if (withoutVersion(job) !== withoutVersion(trainer)) return 'different engine class';
  if (job.uncheckedSamples !== trainer.uncheckedSamples) {
    const isSameVersion = job.engineClass.version === trainer.engineClass.version;
    return isSameVersion ? null : 'different library versions, and a sample of the determinism check is unavailable';
  }
  if (job.probeDigest !== trainer.probeDigest)
    return 'same engine class, but the determinism check gave a different digest';
  const isSameRuntime = !job.runtimeDigest || job.runtimeDigest === trainer.runtimeDigest;
  return isSameRuntime ? null : 'same engine class, but the math functions or sample decoders give different results';
}

function describeEngine({ engineClass, probeDigest }: JobEngine): string {
  const { engine, version, device, cpuFeatures, threads, gpu } = engineClass;
  return `${engine} ${version} on ${gpu || device} [${cpuFeatures}], ${plural(threads, 'thread')}, check digest ${probeDigest}`;
}

/** Whether the job could adopt this member's engine without mixing two engines in one step. */
export function canChangeEngine({ members }: JobState, { isGuest }: Member): boolean {
  return !isGuest && !members.some(({ ready }) => ready);
}

/** Adopts another engine from the next step on. Its features have other cache keys, so the pass is due again. */
export function changeEngine(state: JobState, now: number, engine: JobEngine, reason: string): JobState {
  const { isPassOver: _, chunks: _chunks, headScores: _scores, ...rest } = state;
  const change = { step: state.cursor.step + 1, reason };
  const changed = { ...rest, engine, engineChange: state.engineChange ?? change };
  return record(changed, now, { kind: 'engineChanged', ...change });
}
