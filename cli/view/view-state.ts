// The view's state: the latest status, plus data accumulated from earlier updates (each stage's best epoch, recent
// losses and bad samples).

import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { type RunSummary, summarize } from '@thaw/results/run-summary.ts';

export interface ViewState extends RunSummary {
  /** Start time of the command on both clocks, in milliseconds. */
  readonly began: { readonly monotonic: number; readonly wall: number };
  /** The current startup step, shown until the first status arrives. */
  readonly starting: string;
  readonly status: JobStatus__Output | null;
  /** The shutdown message, or null until the user stops the run. */
  readonly stopping: string | null;
  /** Training losses of the newest steps seen, oldest first. */
  readonly losses: readonly number[];
  /** The step of the last entry in `losses`. */
  readonly lossStep: number;
  /** Number of the newest event. */
  readonly sequence: number;
  /** The newest stage whose evaluations have a heading in the history; -1 before the first. */
  readonly headedStage: number;
}

export function initialViewState(began: ViewState['began']): ViewState {
  return {
    ...summarize(),
    began,
    starting: '',
    status: null,
    stopping: null,
    losses: [],
    lossStep: 0,
    sequence: 0,
    headedStage: -1,
  };
}

/** Seconds since the command began. */
export function elapsedSeconds({ began }: ViewState, monotonic: number): number {
  return Math.max(0, monotonic - began.monotonic) / 1000;
}
