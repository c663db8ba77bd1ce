// Events for `kubectl describe`: one for each condition of a job that has changed in a way that a person cares about.

import type { Condition, Conditioned, FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { managerName } from '@thaw/common/cluster/names.ts';
import type { KubernetesObject } from './kubernetes.ts';

/** Reasons of conditions that only say that all is as usual. */
const usual = ['Over', 'NotAsked', 'NotTraining', 'AsWanted', 'AllWell', 'Evaluating', 'Storing'];

/** Reasons that are normal in the life of a job; others make an Event a warning. */
const expected = [
  ...['Starting', 'Preparing', 'Gathering', 'Training', 'Exporting', 'Trained', 'Testing', 'Chosen'],
  ...['Suspending', 'Suspended', 'Paused', 'Cancelling', 'EarlierJobEnding', 'WaitingForQuota'],
  ...['TrainersStarting', 'TrainersLeaving', 'Cancelled', 'NewCredentials', 'Scheduled'],
];

/** A job or a sweep that something has happened to. */
type Told = Conditioned & Pick<FineTuneJob, 'apiVersion' | 'kind'>;

/** `now`: when they are told. A condition keeps its time when only its reason changes. */
export function eventsOf(
  job: Told,
  status: NonNullable<Conditioned['status']>,
  now: Date,
): readonly KubernetesObject[] {
  const before = job.status?.conditions ?? [];
  const isOver = status.conditions.some(({ type }) => type === 'Complete' || type === 'Failed');
  return status.conditions
    .filter(({ type, status: is, reason }) => {
      const known = before.find((one) => one.type === type);
      const isNews = known?.status !== is || known.reason !== reason;
      // Another condition tells how the job ended; and between two epochs a running job changes its reason all the
      // time.
      const isTold = type === 'Running' && (isOver || (is === 'True' && known?.status === 'True'));
      return isNews && !usual.includes(reason) && !isTold;
    })
    .map((condition) => eventOf(job, condition, now.toISOString()));
}

function eventOf({ apiVersion, kind, metadata }: Told, condition: Condition, at: string): KubernetesObject {
  const { name, namespace, uid, resourceVersion } = metadata;
  const { type, status, reason, message } = condition;
  const isWrong = type === 'Degraded' || status === 'Unknown' || !expected.includes(reason);
  return {
    apiVersion: 'v1',
    kind: 'Event',
    // Two events with the same reason at the same time are one.
    metadata: { name: `${name}.${reason.toLowerCase()}.${Date.parse(at).toString(16)}`, namespace },
    involvedObject: { apiVersion, kind, name, namespace, uid, resourceVersion },
    type: isWrong ? 'Warning' : 'Normal',
    reason,
    message: message.slice(0, 1000),
    source: { component: managerName },
    firstTimestamp: at,
    lastTimestamp: at,
    count: 1,
  } as KubernetesObject;
}
