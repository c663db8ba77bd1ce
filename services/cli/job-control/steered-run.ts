// A run of a job or a sweep that commands speak to, wherever it trains. local-run.ts asks a job's coordinator,
// local-sweep.ts the process of a sweep, cluster-run.ts the object on a cluster. What is asked for is waited for.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Printer } from '../logs/print-logs.ts';
import type { StatusFacts } from '../view/status-lines.ts';
import type { Line } from '../view/styled-line.ts';

export interface SteeredRun {
  readonly name: string;
  /** Where its result lies; null where that is no one place. */
  readonly out: string | null;
  /** The run as a command names it: `out/digits`, or `digits --kube`. */
  readonly typed: string;
  status(): Promise<RunStatus>;
  /** Shows every change until the run is over. Returns how it ended. */
  watch(show: (now: RunStatus) => void): Promise<RunStatus | null>;
  logs(wanted: WantedLogs, print: Printer): Promise<void>;
  scale(to: number): Promise<Scaled>;
  suspend(reason: string): Promise<Stored | null>;
  resume(): Promise<(Stored & { readonly trainersWanted?: number }) | null>;
  cancel(reason: string): Promise<Ended | null>;
}

export interface RunStatus {
  /** What `--json` prints. */
  readonly facts: StatusFacts;
  readonly lines: readonly Line[];
  /** The status in one line, for a log; null where the lines of the end say it. */
  readonly line: string | null;
}

export interface WantedLogs {
  /** Whether to go on until the run is over. */
  readonly follow: boolean;
  /** Name of the trainer whose log alone is wanted. */
  readonly trainer?: string | undefined;
}

export interface Scaled {
  readonly from: number;
  readonly isSuspended: boolean;
  /** How many trainers there is work for now; absent where that is not known. */
  readonly most?: number;
}

export interface Stored {
  /** The step after which training goes on; absent for a sweep. */
  readonly step?: number;
}

export interface Ended {
  /** What `--json` prints. */
  readonly facts: { readonly state: string };
  /** What can be done now, in words. */
  readonly next: string;
}

/** Why a run is cancelled whose user gives no reason. */
export const usualReason = 'cancelled by its user';

export function sweepHasNoTrainers(name: string): ThawError {
  const message = `${name} is a sweep; expected a job, such as one of its trials, which have trainers of their own`;
  return new ThawError('JobInvalid', message);
}
