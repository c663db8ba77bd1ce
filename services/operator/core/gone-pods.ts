// Finds pods that are gone although the API server still lists them. A pod that was evicted, rejected by its node or
// shut down with it stays Failed until it is deleted. A pod on an unreachable node stays Terminating until the node
// returns. Waiting for either could take forever.

import { labels, type PodRole } from '@thaw/cluster/names.ts';
import type { Pod } from '../objects/kubernetes.ts';
import type { GonePod, PodFacts, Problem } from './facts.ts';
import { exitedSoonAfterStart, millisecondsOf, placementOf, podFacts } from './pod-facts.ts';

/** Time after the grace period at which a pod counts as lost. A merely busy node reports the termination sooner. */
const overdueMilliseconds = 30_000;
const endedPhases: readonly (string | undefined)[] = ['Failed', 'Succeeded'];

/** Separates living pods from those that are gone. `now`: Unix milliseconds. */
export function partitionByLiveness(
  pods: readonly Pod[],
  now: number,
): { readonly pods: readonly PodFacts[]; readonly gone: readonly GonePod[] } {
  const isGone = (pod: Pod): boolean => endedPhases.includes(pod.status?.phase) || isLost(pod, now);
  const gone = pods.filter((pod) => isGone(pod) && !hasEndedOnRequest(pod)).map((pod) => gonePod(pod, now));
  return {
    pods: pods.filter((pod) => !isGone(pod)).map((pod) => podFacts(pod, now)),
    gone: gone.sort((a, b) => b.at - a.at),
  };
}

/**
 * Whether a pod terminated because it was deleted (by scaling, draining or a user). Evicted pods have a status reason.
 */
function hasEndedOnRequest({ metadata, status }: Pod): boolean {
  return metadata.deletionTimestamp !== undefined && endedPhases.includes(status?.phase) && !status?.reason;
}

/** Whether a pod's node has failed to terminate it. `deletionTimestamp` is the end of the grace period. */
function isLost({ metadata: { deletionTimestamp } }: Pod, now: number): boolean {
  return deletionTimestamp !== undefined && now - millisecondsOf(deletionTimestamp) >= overdueMilliseconds;
}

function gonePod(pod: Pod, now: number): GonePod {
  const { metadata, status } = pod;
  const isEnded = endedPhases.includes(status?.phase);
  const problem = isEnded
    ? (podFacts(pod).problem ?? { reason: 'PodEnded', message: 'the pod terminated' })
    : lost(pod);
  return {
    name: metadata.name,
    role: (metadata.labels?.[labels.role] ?? 'trainer') as PodRole,
    ...placementOf(pod),
    // A lost pod gets the current time, so it is reported for as long as it is listed.
    at: isEnded ? endOf(pod) : now,
    exitedSoonAfterStart: isEnded && exitedSoonAfterStart(status?.startTime, new Date(endOf(pod)).toISOString()),
    // The kubelet writes "… exceeds the total limit of containers 4Gi" or "… exceeds the limit "4Gi"".
    isOverLimit: problem.reason === 'Evicted' && /exceed.*limit/i.test(problem.message),
    problem,
  };
}

/** The latest timestamp in a pod's status, in Unix milliseconds. */
function endOf({ metadata, status = {} }: Pod): number {
  const ends = (status.containerStatuses ?? []).map(({ state }) => state?.terminated?.finishedAt);
  const changes = (status.conditions ?? []).map(({ lastTransitionTime }) => lastTransitionTime);
  const times = [metadata.creationTimestamp, status.startTime, ...ends, ...changes];
  return Math.max(0, ...times.flatMap((time) => (time ? [millisecondsOf(time)] : [])));
}

function lost({ spec }: Pod): Problem {
  const node = spec?.nodeName ?? 'NODE';
  const message = `its node ${node} is not responding`;
  const hasVolume = spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined);
  if (!hasVolume) return { reason: 'NodeLost', message };
  // Kubernetes cannot know whether the node still writes to the volume.
  const command = `kubectl taint node ${node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`;
  return {
    reason: 'NodeLost',
    message: `${message}, and its volume may stay attached there; if the node is shut down, \`${command}\` releases the volume`,
  };
}
