// The input data of the live page.

import type { Point } from '@thaw/pages/chart/thin-points.ts';
import type { EpochCharts } from '@thaw/pages/epoch-charts.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { EpochMetrics } from '@thaw/results/run-summary.ts';
import type { JobState } from '../core/state/state.ts';
import type { RunLog } from './run-log.ts';
import type { Straggler } from './stragglers.ts';

export interface LiveData {
  readonly state: JobState;
  readonly status: JobStatus__Output;
  /** True when the job is over and its last event is in the log. */
  readonly isOver: boolean;
  /** The last heartbeat of a trainer, by its incarnation. */
  readonly heartbeat: (incarnation: string) => Heartbeat__Output | null;
  readonly log: RunLog;
  /** The run's time according to its report; null without a report. */
  readonly seconds: number | null;
  /** Metrics of the newest trained epoch; null before the first. */
  readonly lastEpoch: EpochMetrics | null;
  /** Charts over the epochs; null before the first epoch's end. */
  readonly epochCharts: EpochCharts | null;
  /** Training losses of the steps that this coordinator has seen. */
  readonly losses: readonly Point[];
  /** The trainer that the others wait for most; null if there is no straggler. */
  readonly awaited: Straggler | null;
  /** The output folder. If `isOutElsewhere` is set, the user can access it only through `thaw results`. */
  readonly out: string;
  readonly isOutElsewhere: boolean;
}
