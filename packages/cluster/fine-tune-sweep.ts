// A FineTuneSweep as the API server stores it: the sweep file and the operator's status. The status records every
// trial, so the sweep can resume from it after an operator restart.

import type { Trial } from '@thaw/sweep/compare-trials.ts';
import type { SweepSpec } from '@thaw/sweep/schema.ts';
import type { FineTuneJob, FineTuneJobStatus, LifecycleStatus } from './fine-tune-job.ts';

export interface FineTuneSweep extends Pick<FineTuneJob, 'apiVersion' | 'kind' | 'metadata'> {
  /** The sweep as the user wrote it, not yet validated. */
  readonly spec: Partial<SweepSpec>;
  readonly status?: FineTuneSweepStatus;
}

export interface FineTuneSweepStatus extends LifecycleStatus {
  /** Digest of the fields that are immutable while the sweep runs. */
  readonly begunWith?: string;
  /** Trials that have been compared or failed, and all that are planned: `5/12`. */
  readonly tried?: string;
  /** Number of running trials. */
  readonly training: number;
  /** The best trial so far; at the end the one that is tested. */
  readonly best?: {
    readonly job: string;
    /** The validation metric, for display: `accuracy 94.1 %`. */
    readonly figure: string;
    readonly settings: string;
  };
  /** Mean and standard deviation of the test metric, if all trials are tested: `accuracy 93.1 % ± 1.2 %`. */
  readonly tested?: string;
  readonly trials: readonly TrialStatus[];
  /** Number of the trial that was chosen, once all are tried. */
  readonly winner?: number;
  readonly result?: NonNullable<FineTuneJobStatus['result']>;
}

/** The stored state of a trial. Its job is named after the sweep and the trial number: `rates-3`. */
export interface TrialStatus extends Pick<Trial, 'number' | 'state' | 'standings' | 'failure' | 'test'> {
  /** Hyperparameter values, for display. The trial's job has the exact values. */
  readonly settings: string;
  /** Relative position of each value in its search range, in alphabetical field order; absent in a grid search. */
  readonly places?: readonly number[];
}
