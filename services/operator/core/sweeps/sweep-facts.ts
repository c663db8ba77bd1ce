// The observed state of one sweep: the FineTuneSweep object, its parsed plan and its trials' jobs.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import type { SweepPlan } from '@thaw/sweep/advance.ts';
import { trialName } from '@thaw/sweep/parse-sweep.ts';
import type { Problem } from '../facts.ts';

export interface SweepFacts {
  readonly sweep: FineTuneSweep;
  /** The parsed sweep, or its validation error. */
  readonly read: SweepPlan | Problem;
  /** Every FineTuneJob of the namespace by its name. */
  readonly jobs: ReadonlyMap<string, FineTuneJob>;
  /** Why the API server rejected a new job, such as a quota, or null. */
  readonly refusal: Problem | null;
  /** Time at which these facts were read, in Unix milliseconds. */
  readonly now: number;
}

const digestPrefix = 'spec:';

/**
 * Digest of the fields that determine the trials and must not change during the sweep. It covers the job as written,
 * because its defaults can change.
 */
export function immutableSpecDigest({ spec }: FineTuneSweep): string {
  const { halving, failuresMax: _failures, suspend: _suspend, minutes: _minutes, atOnce: _atOnce, ...lasting } = spec;
  return digestPrefix + digestOfJson({ ...lasting, halving: halving ?? null });
}

/** Whether the sweep's spec has changed since its start in a way that would produce different trials. */
export function isChanged(sweep: FineTuneSweep): boolean {
  const { begunWith, reason, observedGeneration } = sweep.status ?? {};
  if (begunWith === undefined) return false;
  if (begunWith.startsWith(digestPrefix)) return begunWith !== immutableSpecDigest(sweep);
  // A digest without the prefix cannot be recomputed, so the recorded verdict holds until the next edit.
  return reason === 'Changed' && observedGeneration === sweep.metadata.generation;
}

/** The job of a trial; undefined if there is none, or where the name belongs to another job. */
export function jobOfTrial({ sweep, jobs }: SweepFacts, number: number): FineTuneJob | undefined {
  const job = jobs.get(trialName(sweep, number));
  return job && isOfSweep(sweep, job) ? job : undefined;
}

export function isOfSweep({ metadata }: FineTuneSweep, job: FineTuneJob): boolean {
  return job.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid) ?? false;
}
