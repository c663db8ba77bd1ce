// The part of the job's durable state that describes one stage: its epochs, its checks and its stored weights.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { EpochRecord, Metrics, Ranking, RolledBack, StageRestart } from '@thaw/tasks/evaluation/measurements.ts';

export interface StageRecord {
  readonly stage: number;
  /** The stage's cache key. */
  readonly key: Digest;
  /** The cache key under which a longer stage can reuse these epochs. Absent if they are not reusable. */
  readonly epochsKey?: Digest;
  /** The job that trained the stage, if it was another one; times and metrics are then from that job. */
  readonly reused: { readonly job: string; readonly uid: string } | null;
  readonly startedAt: number;
  readonly endedAt: number | null;
  /** Why the stage ended; null while it continues. */
  readonly ended: string | null;
  /** These exclude the steps that restarts have abandoned. */
  readonly firstStep: number;
  readonly steps: number;
  readonly epochsDone: number;
  /** The newest epochs and the best one; older ones are only in the event log (epochRecordsPerStageMax). */
  readonly epochs: readonly EpochRecord[];
  readonly plateau: PlateauState | null;
  /** The number of validation samples that are left out as near-duplicates, if any is. */
  readonly nearDuplicates?: number;
  readonly subset?: SubsetRecord;
  /** The validation of the initial model, in a stage that is compared with it. */
  readonly start?: Metrics;
  readonly losses?: LossRecord;
  readonly restarts?: readonly StageRestart[];
  /** Set if the stage has diverged after its last restart. Its epoch ends with this step, on its initial weights. */
  readonly divergedAt?: number;
  /** The stage's initial state, in jobs that can roll back. */
  readonly entry?: StoredState;
  /** Set if the stage was rolled back. Its metrics remain, but its states are deleted. */
  readonly rolledBack?: RolledBack;
  /** The unfreezing order, measured with this stage's best weights if a later stage needs it. */
  readonly ranking?: Ranking;
  /** The stage's best epoch so far; `stored` is null until a member has stored its state. */
  readonly best: { readonly epoch: number; readonly value: number; readonly stored: StoredState | null } | null;
}

/** A stage's metrics on the validation subset: before its first step, and after `step`. */
export interface SubsetRecord {
  readonly baseline: Metrics;
  readonly latest: Metrics;
  readonly step: number;
  /** The number of consecutive validations that were far below the baseline, and not recovering. */
  readonly strikes: number;
}

/** The training loss at the checks of the learning rate, since the stage's last restart. */
export interface LossRecord {
  /** The step of the latest check, and the epoch's samples and fixed-point loss up to it. */
  readonly step: number;
  readonly count: number;
  readonly total: number;
  /** The mean losses at the start and in the latest interval. */
  readonly initial: number;
  readonly latest: number;
  /** The number of consecutive intervals whose loss was far above the initial one. */
  readonly strikes: number;
}

/** Early stopping state: the best metric value, and the number of epochs since it last improved (`stale`). */
export interface PlateauState {
  readonly best: number;
  readonly stale: number;
}

export interface StoredState {
  readonly digest: Digest;
  readonly bytes: number;
  /** The epoch that produced the state, counted over the whole job, or `sourceEpoch` for the initial state. */
  readonly epoch: number;
}
