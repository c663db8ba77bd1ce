// Describes a run's current phase and the trainers' activity within it.

import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { durationText } from '../text/number-text.ts';

/** Whether a job is waiting for trainers or is suspended, and so has no progress to show. */
export function isWaiting(state: string): boolean {
  return state === 'Gathering' || state === 'Suspended';
}

/** How many trainers are expected: those that the job wants, and those that have joined it from elsewhere. */
export function trainersExpected({ trainersWanted, guests }: JobStatus__Output): number {
  return trainersWanted + guests;
}

export interface PhaseStatus extends Pick<JobStatus__Output, 'state' | 'reason'> {
  readonly progress: PhaseProgress | null;
}

type PhaseProgress = Pick<JobProgress__Output, 'phase' | 'phaseDone' | 'phaseTotal' | 'phaseRemainingSeconds'>;

/** Describes the phase in one line, with progress counts if trainers report them. */
export function describePhase({ state, reason, progress }: PhaseStatus): string {
  if (reason === bucketWaitReason) return 'waiting for the bucket';
  switch (state) {
    case 'Preparing':
      return 'preparing';
    case 'Gathering':
      return `gathering trainers: ${reason}`;
    case 'Suspended':
      return `suspended: ${reason}`;
    case 'Training':
      return progress ? describeActivity(progress, 'training') : 'training';
    case 'Evaluating':
      return progress ? describeActivity(progress, reason) : reason;
    case 'Storing':
      return `storing: ${reason}`;
    case 'Exporting':
      return `exporting: ${reason}`;
    default:
      return state.toLowerCase();
  }
}

/** The reason in the status of a job whose bucket keeps failing. The status message has the error. */
export const bucketWaitReason = 'WaitingForBucket';

/** Seconds below which the rest of a phase is not forecast. */
const secondsShownMin = 10;

/** Describes the slowest trainer's activity. `work`: the label for the phase's main activity. */
function describeActivity(
  { phase, phaseDone, phaseTotal, phaseRemainingSeconds: left }: PhaseProgress,
  work: string,
): string {
  const time = left >= secondsShownMin ? `, ${durationText(left)} left` : '';
  const counts = phaseTotal > 0 ? ` ${Math.min(phaseDone, phaseTotal)}/${phaseTotal}${time}` : '';
  switch (phase) {
    case 'features':
      return `computing features${counts}`;
    case 'evaluate':
      return `${work}${counts}`;
    case 'loading':
      return 'loading';
    default:
      return work;
  }
}
