// The options and exit statuses of `thaw run`, and the context of a local run.

import type { TaskName } from '@thaw/common/task-names.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { FieldOptions } from '@thaw/terminal/command/options.ts';
import type { Stopping } from '@thaw/terminal/command/signals.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import type { ClusterOptions } from '../cluster/cluster-options.ts';
import type { Child } from '../processes/child.ts';
import type { RunView } from '../view/run-view.ts';

export interface Run {
  readonly world: World;
  /** The job file, or null to use the job stored with the run. */
  readonly jobFile: string | null;
  readonly out: string;
  readonly options: RunOptions;
  /** Initial number of trainers. */
  readonly trainers: number;
  /** Whether the trainer count follows the coordinator's autoscaling advice during a stage. Called repeatedly. */
  readonly isAutoscaled: (stage: number) => boolean;
  /** The job's `spec.trainers`. */
  readonly ofJob: ParsedJob['job']['spec']['trainers'];
  readonly view: RunView;
  /** The point at which the run pauses. Default: it runs to completion. */
  readonly pause?: PausePoint;
  /** Stages cached before this Unix time in milliseconds are retrained. If absent, --fresh decides. */
  readonly stagesSince?: number;
  readonly stopping: Stopping;
  /** Every process that was started so far. */
  readonly children: Child[];
}

export interface RunOptions extends ClusterOptions, FieldOptions {
  readonly task?: TaskName;
  readonly trainers?: number;
  readonly out?: string;
  /** Output folder of the run to resume. */
  readonly resume?: string;
  /** Whether the resumed run skips the remaining training and proceeds to testing and export. */
  readonly finish?: boolean;
  /** Whether the resumed run may continue on an engine with different results. */
  readonly allowEngineChange?: boolean | undefined;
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

export const defaultListenAddress = '127.0.0.1:0';

/** The exit status of each outcome. `left` means that the user stopped watching a job that keeps running. */
export const exitStatus = { succeeded: 0, succeededWithoutReport: 0, failed: 1, cancelled: 130, left: 130 } as const;
