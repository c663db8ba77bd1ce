// Describes a FineTuneJob from its conditions while no coordinator is reachable.

import { type Condition, conditionOf, type FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { oneLineStatus } from '../view/status-lines.ts';
import { terminalCondition } from './cluster-job.ts';
import { jobFacts } from './job-facts.ts';

/**
 * Explains why the job is not training; empty for a finished job. With `isOnlySource`, the object is the only source of
 * status, so its progress is included.
 */
export function waitingText(job: FineTuneJob, isOnlySource = false): string {
  if (terminalCondition(job)) return '';
  const running = conditionOf(job, 'Running');
  if (job.status === undefined) return 'waiting for the operator to pick up the job';
  const suspended = conditionOf(job, 'Suspended');
  if (job.spec.suspend && suspended) return formatCondition(suspended);
  if (running === undefined) return job.status.state.toLowerCase();
  if (running.status !== 'True') return formatCondition(running);
  return isOnlySource ? oneLineStatus(jobFacts(job)) : 'connecting to the coordinator';
}

/** Condition reasons that indicate a normal wait for trainers. */
const benignReasons = ['TrainersStarting', 'TrainersLeaving', 'Starting', 'Preparing', 'Gathering', 'Suspended'];

/** Explains why trainer pods do not start; empty if nothing is wrong. */
export function trainerProblemText(job: FineTuneJob): string {
  const resizing = conditionOf(job, 'Resizing');
  return resizing?.status === 'True' && !benignReasons.includes(resizing.reason) ? formatCondition(resizing) : '';
}

/** Formats a condition like kubectl describe: `Unschedulable: 0/3 nodes are available`. */
function formatCondition({ reason, message }: Condition): string {
  return message === '' ? reason : `${reason}: ${message}`;
}
