// The options of `thaw run`, its exit status, and what a run on this machine consists of.

import type { PausePoint } from '@thaw/common/job/job-plan.ts';
import type { ParsedJob } from '@thaw/common/job/parse.ts';
import type { FieldOptions } from '../arguments/options.ts';
import type { ClusterOptions } from '../cluster/cluster-options.ts';
import type { Child } from '../processes/child.ts';
import type { Stopping } from '../processes/signals.ts';
import type { RunView } from '../view/run-view.ts';
import type { World } from '../world.ts';

export interface Run {
  readonly world: World;
  /** The job file; null: the one that the run was begun with. */
  readonly jobFile: string | null;
  readonly out: string;
  readonly options: RunOptions;
  /** How many trainers are started at first. */
  readonly trainers: number;
  /** Whether their number follows the coordinator's advice while a stage trains, which is asked again and again. */
  readonly isAutoscaled: (stage: number) => boolean;
  /** The job's own settings for trainers. */
  readonly ofJob: ParsedJob['job']['spec']['trainers'];
  readonly view: RunView;
  /** Where the run stops by itself; absent for one that goes on to its end. */
  readonly pause?: PausePoint;
  /** Stages that were trained before this time are trained again, in milliseconds since 1970; absent where --fresh decides. */
  readonly stagesSince?: number;
  readonly stopping: Stopping;
  /** Every process that was started so far. */
  readonly children: Child[];
}

export interface RunOptions extends ClusterOptions, FieldOptions {
  readonly trainers?: number;
  readonly out?: string;
  /** Output folder of the run that is taken up again. */
  readonly resume?: string;
  /** Whether the run that is taken up trains no more, and is tested and exported as it stands. */
  readonly finish?: boolean;
  /** Number of folds of a cross-validation. */
  readonly folds?: number;
  readonly overwrite: boolean;
  readonly fresh: boolean;
  readonly detach: boolean;
  readonly json: boolean;
  /** Address to listen on, host or host:port. */
  readonly listen: string;
  /** Folder of certificates. */
  readonly certs?: string;
  readonly insecurePlaintext: boolean;
}

export const exitStatus = { succeeded: 0, succeededUnread: 0, failed: 1, cancelled: 130, left: 130 } as const;
