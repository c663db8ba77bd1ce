// Describes a run's current phase and the trainers' activity within it.

import { durationText } from '@thaw/common/text/number-text.ts';
import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { bottleneckText, workingOperations } from './outlook.ts';

/** Whether a job is waiting for trainers or is suspended, and so has no progress to show. */
export function isWaiting(state: string): boolean {
  return state === 'Gathering' || state === 'Suspended';
}

/** Whether preprocessing pods make the compact copies while the trainers wait. The job's state is Gathering then. */
export function isPreprocessing({ state, progress }: Pick<PhaseStatus, 'state' | 'progress'>): boolean {
  return state === 'Gathering' && progress?.outlook?.operation === 'Preprocessing';
}

/** How many trainers are expected: those that the job wants, and those that have joined it from elsewhere. */
export function trainersExpected({ trainersWanted, guests }: JobStatus__Output): number {
  return trainersWanted + guests;
}

/** Whether the job takes training steps. */
export function isStepping({ outlook }: Pick<JobProgress__Output, 'outlook'>): boolean {
  return !outlook || (outlook.action === 'trained' && outlook.operation !== 'Starting');
}

/** Whether the stage, epoch and step describe what the job is doing. */
export function isInEpoch(progress: Pick<JobProgress__Output, 'outlook'>): boolean {
  return isStepping(progress) || progress.outlook?.action === 'validated';
}

/** Names the job's bottleneck, if a trainer's resource is one. */
export function describeBottleneck({ outlook }: Pick<JobProgress__Output, 'outlook'>): string | null {
  const isWorking = outlook && workingOperations.includes(outlook.operation);
  return isWorking && outlook.bottleneck !== 'startup' ? bottleneckText(outlook.bottleneck) : null;
}

/** The whole job's progress in percent. It reaches 100 only when the job has succeeded. */
export function percentDone({ ratio }: Pick<JobProgress__Output, 'ratio'>): number {
  return Math.floor(100 * ratio);
}

export interface PhaseStatus extends Pick<JobStatus__Output, 'state' | 'reason'> {
  readonly progress: PhaseProgress | null;
}

type PhaseProgress = Pick<JobProgress__Output, 'phase' | 'phaseDone' | 'phaseTotal' | 'phaseRemainingSeconds'> &
  Partial<Pick<JobProgress__Output, 'outlook'>>;

/** Describes the phase in one line, with progress counts if trainers report them. */
export function describePhase({ state, reason, progress }: PhaseStatus): string {
  if (reason === bucketWaitReason) return 'waiting for the bucket';
  if (isPreprocessing({ state, progress })) {
    return `making compact copies ${progress?.outlook?.samplesDone}/${progress?.outlook?.samplesPlanned}`;
  }
  switch (state) {
    case 'Preparing':
      return 'preparing';
    case 'Gathering':
      return `gathering trainers: ${reason}`;
    case 'Suspended':
      return `suspended: ${reason}`;
    case 'Training':
      return progress ? describeTraining(progress, reason) : 'training';
    case 'Evaluating':
      return progress ? describeActivity(progress, reason, `${reason}: `) : reason;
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

/** The state Training also covers the head search, the extraction pass and the validations within an epoch. */
function describeTraining(progress: PhaseProgress, reason: string): string {
  const { operation, action } = progress.outlook ?? {};
  switch (operation) {
    case 'Searching':
      return `head search: ${action === 'scored' ? 'fitting probes' : 'computing features'}${countsText(progress)}`;
    case 'Preprocessing':
      return `making compact copies and features${countsText(progress)}`;
    case 'Validating':
      return describeActivity(progress, reason, `${reason}: `);
    default: {
      const left = operation === 'Training' ? progress.phaseRemainingSeconds : 0;
      return describeActivity(progress, `training${left >= 60 ? `, ${durationText(left)} left in the stage` : ''}`);
    }
  }
}

function countsText({ phaseDone, phaseTotal, phaseRemainingSeconds: left }: PhaseProgress): string {
  const time = left >= secondsShownMin ? `, ${durationText(left)} left` : '';
  return phaseTotal > 0 ? ` ${Math.min(phaseDone, phaseTotal)}/${phaseTotal}${time}` : '';
}

/** Describes the slowest trainer's activity. `work` names the phase's main activity, and `prefix` precedes any other. */
function describeActivity(progress: PhaseProgress, work: string, prefix = ''): string {
  const counts = countsText(progress);
  switch (progress.phase) {
    case 'features':
      return `${prefix}computing features${counts}`;
    case 'evaluate':
      return `${work}${counts}`;
    case 'loading':
      return `${prefix}loading`;
    default:
      return work;
  }
}
