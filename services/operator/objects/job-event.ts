// Kubernetes Events for `kubectl describe`, one per significant change of a condition.

import type { Condition, FineTuneJob, WithConditions } from '@thaw/cluster/fine-tune-job.ts';
import { managerName } from '@thaw/cluster/names.ts';
import type { KubernetesObject } from './kubernetes.ts';

/** Routine reasons, which produce no Event. */
const routineReasons = ['Over', 'NotAsked', 'NotTraining', 'AsWanted', 'AllWell', 'Accepted', 'Evaluating', 'Storing'];

/** Reasons that produce a Normal Event. All others produce a Warning. */
const normalReasons = [
  ...['Starting', 'Preparing', 'Gathering', 'Training', 'Exporting', 'Trained', 'Testing', 'Chosen'],
  ...['Suspending', 'Suspended', 'Paused', 'Cancelling', 'EarlierJobEnding', 'WaitingForQuota', 'WaitingForWorkspace'],
  ...['TrainersStarting', 'TrainersLeaving', 'Cancelled', 'NewCredentials', 'Scheduled'],
  ...['Preprocessing', 'MakingCopies', 'CopiesDone'],
];

/** The job or sweep that an Event refers to. */
type InvolvedObject = WithConditions & Pick<FineTuneJob, 'apiVersion' | 'kind'>;

/** Builds the Events, timestamped `now` because lastTransitionTime does not change when only the reason does. */
export function eventsOf(
  job: InvolvedObject,
  status: NonNullable<WithConditions['status']>,
  now: Date,
): readonly KubernetesObject[] {
  const before = job.status?.conditions ?? [];
  const isOver = status.conditions.some(({ type }) => type === 'Complete' || type === 'Failed');
  return status.conditions
    .filter(({ type, status: is, reason }) => {
      const previous = before.find((one) => one.type === type);
      const hasChanged = previous?.status !== is || previous.reason !== reason;
      // Skip Running if another condition reports the outcome, or if only its reason changes, as it does every epoch.
      const isRedundant = type === 'Running' && (isOver || (is === 'True' && previous?.status === 'True'));
      return hasChanged && !routineReasons.includes(reason) && !isRedundant;
    })
    .map((condition) => eventOf(job, condition, now.toISOString()));
}

function eventOf({ apiVersion, kind, metadata }: InvolvedObject, condition: Condition, at: string): KubernetesObject {
  const { name, namespace, uid, resourceVersion } = metadata;
  const { type, status, reason, message } = condition;
  const isWarning = type === 'Degraded' || status === 'Unknown' || !normalReasons.includes(reason);
  return {
    apiVersion: 'v1',
    kind: 'Event',
    // The name deduplicates Events with the same reason and time.
    metadata: { name: `${name}.${reason.toLowerCase()}.${Date.parse(at).toString(16)}`, namespace },
    involvedObject: { apiVersion, kind, name, namespace, uid, resourceVersion },
    type: isWarning ? 'Warning' : 'Normal',
    reason,
    message: message.slice(0, 1000),
    source: { component: managerName },
    firstTimestamp: at,
    lastTimestamp: at,
    count: 1,
  } as KubernetesObject;
}
