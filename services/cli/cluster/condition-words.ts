// Describes a FineTuneJob from its conditions while no coordinator is reachable.

import { type Condition, conditionOf, type FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { factText } from '../view/status-lines.ts';
import { endOfJob } from './cluster-job.ts';
import { jobFacts } from './job-facts.ts';

/**
 * Explains why the job is not training; empty for a finished job. With `isAll`, the object is the only source of
 * status, so its progress is included.
 */
export function waitingWords(job: FineTuneJob, isAll = false): string {
  if (endOfJob(job)) return '';
  const running = conditionOf(job, 'Running');
  if (job.status === undefined) return 'waiting for the operator to pick up the job';
  const suspended = conditionOf(job, 'Suspended');
  if (job.spec.suspend && suspended) return said(suspended);
  if (running === undefined) return job.status.state.toLowerCase();
  if (running.status !== 'True') return said(running);
  return isAll ? factText(jobFacts(job)) : 'connecting to the coordinator';
}

/** Condition reasons that indicate a normal wait for trainers. */
const patient = ['TrainersStarting', 'TrainersLeaving', 'Starting', 'Preparing', 'Gathering', 'Suspended'];

/** Explains why trainer pods do not start; empty if nothing is wrong. */
export function troubleWords(job: FineTuneJob): string {
  const resizing = conditionOf(job, 'Resizing');
  return resizing?.status === 'True' && !patient.includes(resizing.reason) ? said(resizing) : '';
}

/** Formats a condition like kubectl describe: `Unschedulable: 0/3 nodes are available`. */
function said({ reason, message }: Condition): string {
  return message === '' ? reason : `${reason}: ${message}`;
}
