// The observed state of one sweep: the FineTuneSweep object, its parsed plan and its trials' jobs.

import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/common/cluster/fine-tune-sweep.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import type { SweepPlan } from '@thaw/common/sweep/advance.ts';
import { trialName } from '@thaw/common/sweep/parse-sweep.ts';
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

/** Digest of the fields that determine the trials and must not change during the sweep. */
export function immutableSpecDigest({ parsed }: SweepPlan): string {
  const {
    halving,
    failuresMax: _failures,
    suspend: _suspend,
    minutes: _minutes,
    atOnce: _atOnce,
    ...lasting
  } = parsed.sweep.spec;
  return digestOfJson({ ...lasting, halving: halving ?? null });
}

/** The job of a trial; undefined if there is none, or where the name belongs to another job. */
export function jobOfTrial({ sweep, jobs }: SweepFacts, number: number): FineTuneJob | undefined {
  const job = jobs.get(trialName(sweep, number));
  return job && isOfSweep(sweep, job) ? job : undefined;
}

export function isOfSweep({ metadata }: FineTuneSweep, job: FineTuneJob): boolean {
  return job.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid) ?? false;
}
