// The interface through which commands inspect and control a run. local-run.ts implements it for a local job,
// local-sweep.ts for a local sweep, and cluster-run.ts for a cluster. Requests resolve once they have taken effect.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Line } from '@thaw/terminal/styled-line.ts';
import type { Printer } from '../logs/print-logs.ts';
import type { StatusFacts } from '../view/status-lines.ts';

export interface RunHandle {
  readonly name: string;
  /** The output folder, or null if the run has no single one. */
  readonly out: string | null;
  /** The arguments that identify the run in a command: `out/digits`, or `digits --kube`. */
  readonly typed: string;
  status(): Promise<RunStatus>;
  /** Shows every status change until the run ends, and returns the final status. */
  watch(show: (now: RunStatus) => void): Promise<RunStatus | null>;
  logs(wanted: LogSelection, print: Printer): Promise<void>;
  scale(to: number): Promise<ScaleOutcome>;
  suspend(reason: string): Promise<ResumePoint | null>;
  resume(): Promise<(ResumePoint & { readonly trainersWanted?: number }) | null>;
  cancel(reason: string): Promise<CancelOutcome | null>;
}

export interface RunStatus {
  /** The `--json` output. */
  readonly facts: StatusFacts;
  readonly lines: readonly Line[];
  /** A one-line status for logs, or null once the run has ended. */
  readonly line: string | null;
}

export interface LogSelection {
  /** Whether to stream new lines until the run ends. */
  readonly follow: boolean;
  /** Shows only this trainer's log. */
  readonly trainer?: string | undefined;
}

export interface ScaleOutcome {
  /** The requested number of trainers before scaling. */
  readonly from: number;
  readonly isSuspended: boolean;
  /** The maximum number of trainers that the run can currently use, if known. */
  readonly most?: number;
}

export interface ResumePoint {
  /** The step after which training resumes. Absent for a sweep. */
  readonly step?: number;
}

export interface CancelOutcome {
  /** The `--json` output. */
  readonly facts: { readonly state: string };
  /** A suggested next step for the user. */
  readonly next: string;
}

/** The cancellation reason if the user gives none. */
export const defaultCancelReason = 'cancelled by the user';

export function sweepHasNoTrainers(name: string): ThawError {
  const message = `${name} is a sweep, which has no trainers of its own; expected a job, such as one of its trials`;
  return new ThawError('JobInvalid', message);
}
