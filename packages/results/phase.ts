// The phases of a job and how it ended, for its status, its coordinator's last message and the files in OUT.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';

export const phases = [
  'Gathering',
  'Training',
  'Evaluating',
  'Storing',
  'Exporting',
  'Succeeded',
  'Failed',
  'Cancelled',
  'Suspended',
] as const;
export type Phase = (typeof phases)[number];

const terminalPhases: readonly string[] = ['Succeeded', 'Failed', 'Cancelled'] satisfies readonly Phase[];

/** Whether a job in this phase is over. `phase` may come over the wire. */
export function isTerminalPhase(phase: string): boolean {
  return terminalPhases.includes(phase);
}

/** How a job ended: a terminal phase, and `failure` where it failed. */
export interface JobEnd {
  readonly phase: Phase;
  readonly failure: JobFailure | null;
}

export interface JobFailure {
  readonly code: ErrorCode;
  readonly message: string;
  readonly trainer?: string;
  readonly stage?: number;
  readonly step?: number;
  readonly tensor?: string;
}
