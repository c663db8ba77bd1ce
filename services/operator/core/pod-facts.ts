// Summarizes pods and Deployments: whether a pod is running and, if not, the message of the component that blocks it.

import { annotations, defaultClaim, labels, type PodRole } from '@thaw/cluster/names.ts';
import { errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import type { ContainerState, ContainerStatus, Deployment, Pod, PodTemplate } from '../objects/kubernetes.ts';
import type { DeploymentFacts, PodFacts, Problem } from './facts.ts';
import { faultyNodesIn } from './faulty-nodes.ts';
import { trainerObstacle } from './scheduling-obstacle.ts';

const messageLengthMax = 1000;
/** Number of last log lines that are shown of a container that ended without giving a reason. */
const lastLinesShown = 3;
/** Run time after which a container's failure streak resets, as the kubelet's backoff does. */
const streakResetMilliseconds = 600_000;

export function deploymentFacts(deployment: Deployment): DeploymentFacts {
  const { spec, status } = deployment;
  const failure = status?.conditions?.find(({ type, status: is }) => type === 'ReplicaFailure' && is === 'True');
  const refusal = failure ? podRefusal(failure.message ?? '', deployment.metadata.labels?.[labels.role]) : null;
  return {
    replicas: spec.replicas ?? 1,
    refusal,
    ...(spec.paused && { faultyNodes: faultyNodesIn(deployment) }),
    ...([deployment, spec.template].some(namesGpuModel) && { requiresGpuModel: true }),
  };
}

function namesGpuModel(object: Pick<PodTemplate, 'metadata'> | undefined): boolean {
  return object?.metadata?.annotations?.[annotations.gpuModel] !== undefined;
}

/** Summarizes the API server's reason for rejecting a pod of this role. */
export function podRefusal(message: string, role: string | undefined): Problem {
  const reason = /exceeded quota/.test(message) ? 'QuotaExceeded' : 'PodsRefused';
  return { reason, message: `${shortened(message)}${quotaRemedy(message, role)}` };
}

/** Names the job fields that set the container limits that a ResourceQuota requires. */
function quotaRemedy(message: string, role: string | undefined): string {
  const requiredLimits = [...message.matchAll(/(limits\.[\w-]+) for: /g)].map(([, field]) => field);
  if (requiredLimits.length === 0 || !message.includes('must specify')) return '';
  const fields =
    role === 'preprocessor'
      ? 'spec.preprocessing.resources'
      : 'spec.coordinator.resources (also used for the broker) and spec.trainers.resources';
  return `; create the job again with ${requiredLimits.join(' and ')} in ${fields}`;
}

/** Summarizes a pod. Without `now` (Unix milliseconds), slow volume mounts are not reported. */
export function podFacts(pod: Pod, now = 0): PodFacts {
  const { metadata, status = {} } = pod;
  const role = (metadata.labels?.[labels.role] ?? 'trainer') as PodRole;
  const container = containerOf(pod, role);
  const { startedAt, finishedAt } = container?.lastState?.terminated ?? {};
  const ready = status.conditions?.find(({ type, status: is }) => type === 'Ready' && is === 'True');
  return {
    name: metadata.name,
    role,
    ...placementOf(pod),
    ...(namesGpuModel(pod) && { requiresGpuModel: true }),
    isReady: ready !== undefined,
    ...(ready?.lastTransitionTime && { readyAt: new Date(ready.lastTransitionTime).getTime() }),
    isRunning: container?.state?.running !== undefined,
    isDeleting: metadata.deletionTimestamp !== undefined,
    restarts: container?.restartCount ?? 0,
    exitedSoonAfterStart: exitedSoonAfterStart(startedAt, finishedAt),
    awaitsWorkspace: awaitsWorkspace(pod),
    problem:
      evicted(pod) ??
      unscheduled(pod) ??
      unhealthyDevice(container) ??
      waiting(container) ??
      unmounted(pod, now) ??
      ended(pod, container?.state) ??
      ended(pod, container?.lastState) ??
      sidecarProblem(pod, container),
  };
}

export function placementOf(pod: Pod): Pick<PodFacts, 'node' | 'replicaSet' | 'awaitsOtherNodeSince'> {
  const { metadata, spec, status } = pod;
  const owner = metadata.ownerReferences?.find(({ kind }) => kind === 'ReplicaSet');
  const since = status?.conditions?.find(({ reason }) => reason === 'Unschedulable')?.lastTransitionTime;
  return {
    ...(spec?.nodeName && { node: spec.nodeName }),
    ...(owner && { replicaSet: owner.name }),
    ...(since && faultyNodesIn(pod).avoided.length > 0 && { awaitsOtherNodeSince: millisecondsOf(since) }),
  };
}

/** The status of the named container, or else of the first one. Injected sidecars can precede it in the list. */
export function containerOf({ status }: Pod, name: string): ContainerStatus | undefined {
  const containers = status?.containerStatuses ?? [];
  return containers.find((container) => container.name === name) ?? containers[0];
}

export function exitedSoonAfterStart(start: string | undefined, end: string | undefined): boolean {
  return (
    start !== undefined && end !== undefined && millisecondsOf(end) - millisecondsOf(start) < streakResetMilliseconds
  );
}

/** Unix time in milliseconds. */
export function millisecondsOf(time: string): number {
  return new Date(time).getTime();
}

/** The problem of an init container or sidecar that keeps the pod from being ready. */
function sidecarProblem(pod: Pod, mainContainer: ContainerStatus | undefined): Problem | null {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  for (const container of [...initContainerStatuses, ...containerStatuses]) {
    if (container === mainContainer || container.state?.running) continue;
    const problem = waiting(container) ?? ended(pod, container.state) ?? ended(pod, container.lastState);
    if (problem) return { ...problem, message: `container ${container.name}: ${problem.message}` };
  }
  return null;
}

/**
 * Whether an unscheduled pod is waiting for the default workspace claim. A pod without a PodScheduled condition counts
 * as waiting, because some schedulers do not report missing claims.
 */
function awaitsWorkspace({ spec, status }: Pod): boolean {
  const mounts = spec?.volumes?.some(({ persistentVolumeClaim: claim }) => claim?.claimName === defaultClaim);
  if (!mounts || spec?.nodeName !== undefined) return false;
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  return scheduled === undefined || missingClaim(scheduled.message ?? '') === defaultClaim;
}

/** Extracts a missing claim's name. The scheduler uses another message for a new claim that is not in its cache yet. */
function missingClaim(message: string): string | undefined {
  const lagging = /could not find v1\.PersistentVolumeClaim "[^"/]+\/([^"]+)"/;
  return (/persistentvolumeclaim "([^"]+)" not found/.exec(message) ?? lagging.exec(message))?.[1];
}

/** Unlike the operator's `storageClass` setting, a new default class also applies to claims that are already pending. */
export const defaultClassCommand =
  'kubectl annotate --overwrite storageclass NAME storageclass.kubernetes.io/is-default-class=true';

function unscheduled(pod: Pod): Problem | null {
  const { metadata, spec, status } = pod;
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  if (scheduled?.status !== 'False') return null;
  const reason = scheduled.reason === 'SchedulingGated' ? 'WaitingForQuota' : 'Unschedulable';
  // The part about preemption counts the nodes a second time.
  const fullMessage = (scheduled.message ?? 'the pod cannot be scheduled').replace(
    / (no new claims to deallocate, )?preemption: .*/,
    '',
  );
  const message = shortened(fullMessage);
  const { avoided } = faultyNodesIn(pod);
  if (avoided.length > 0) return { reason, message: `${message}; the pod avoids faulty nodes: ${avoided.join(', ')}` };
  const trainer = spec?.containers?.find(({ name }) => name === 'trainer');
  const obstacle = trainer && trainerObstacle(fullMessage, trainer.resources?.requests);
  if (obstacle) return { reason, message: `${message}; ${obstacle}` };
  const missing = missingClaim(message);
  // The operator is about to create this claim.
  if (missing === defaultClaim) return null;
  if (missing !== undefined) {
    return {
      reason,
      message: `PersistentVolumeClaim ${missing} not found in ${metadata.namespace}; create it first`,
    };
  }
  if (!/unbound|volume/i.test(message)) return { reason, message };
  // Only the claim's events explain why it is unbound.
  const claims = (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) => (claim ? [claim.claimName] : []));
  const command = `kubectl describe pvc ${claims.join(' ')} -n ${metadata.namespace}`;
  const storageClassHint = /unbound immediate/.test(message)
    ? `. If there is no default StorageClass, run \`${defaultClassCommand}\``
    : '';
  return { reason, message: `${message}; run \`${command}\` for details${storageClassHint}` };
}

/** Time after which a pending volume mount is reported. */
const mountingMilliseconds = 20_000;

/**
 * Detects a scheduled pod without a sandbox. Images are pulled later, and only the pod's events show what is missing.
 */
function unmounted({ metadata, status }: Pod, now: number): Problem | null {
  const sandbox = status?.conditions?.find(({ type }) => type === 'PodReadyToStartContainers');
  if (status?.phase !== 'Pending' || sandbox?.status !== 'False' || !status.startTime) return null;
  if (now - millisecondsOf(status.startTime) < mountingMilliseconds) return null;
  const command = `kubectl describe pod ${metadata.name} -n ${metadata.namespace}`;
  const message = `its volumes are not mounted yet: one may be missing or in use on another node; run \`${command}\` for details`;
  return { reason: 'WaitingForVolume', message };
}

function unhealthyDevice(container: ContainerStatus | undefined): Problem | null {
  for (const { name, resources } of container?.allocatedResourcesStatus ?? []) {
    const device = resources?.find(({ health }) => health === 'Unhealthy');
    if (device)
      return { reason: 'DeviceUnhealthy', message: `the node reports ${name} ${device.resourceID} as unhealthy` };
  }
  return null;
}

/** Waiting reasons that are less informative than the container's last termination. */
const uninformative = ['CrashLoopBackOff', 'ContainerCreating', 'PodInitializing'];

function waiting(container: ContainerStatus | undefined): Problem | null {
  const state = container?.state?.waiting;
  if (!state?.reason || uninformative.includes(state.reason)) return null;
  return { reason: state.reason, message: shortened(state.message ?? state.reason) };
}

function ended(pod: Pod, state: ContainerState | undefined): Problem | null {
  const { terminated } = state ?? {};
  if (!terminated || terminated.exitCode === 0) return null;
  const { exitCode, reason = 'Error', message = '' } = terminated;
  const error = thawError(message);
  if (error) return error;
  if (reason === 'OOMKilled') return { reason: 'OutOfMemory', message: outOfMemory(pod) };
  if (reason === 'StartError') return { reason, message: shortened(message || 'the container cannot start') };
  const lines = message.trim().split('\n').flatMap(logText).slice(-lastLinesShown).join(' / ');
  return { reason: 'ContainerFailed', message: shortened(`exited with code ${exitCode}: ${lines || reason}`) };
}

const warningLevel = 40;
/** TensorFlow's startup messages. */
const startupNoise = /^(WARNING: All log messages before absl|I\d{4} \d\d:)/;

/**
 * Extracts the relevant text of a log line. Thaw's entries are JSON, possibly truncated; only warnings and errors
 * count.
 */
function logText(line: string): string[] {
  if (startupNoise.test(line)) return [];
  if (!line.startsWith('{') && !line.endsWith('"}')) return [line];
  const [, level = 0] = /"level":(\d+)/.exec(line) ?? [];
  const [, text] = /"msg":("(?:[^"\\]|\\.)*")\}$/.exec(line) ?? [];
  return text !== undefined && Number(level) >= warningLevel ? [JSON.parse(text) as string] : [];
}

function outOfMemory({ metadata, spec }: Pod): string {
  const role = metadata.labels?.[labels.role];
  const limit = spec?.containers?.find(({ name }) => name === role)?.resources?.limits?.memory;
  return limit === undefined
    ? 'the container was OOM-killed because its node ran out of memory'
    : `the container was OOM-killed for exceeding its memory limit of ${limit}`;
}

const errorLine = /^error \[(\w+)\] (.*)$/;

/** The last error that one of Thaw's own programs has printed, with its code as the reason. */
function thawError(text: string): Problem | null {
  const lines = text.trimEnd().split('\n');
  const start = lines.findLastIndex((line) => errorLine.test(line));
  const [, code = '', first = ''] = errorLine.exec(lines[start] ?? '') ?? [];
  if (!Object.hasOwn(errorCatalogue, code)) return null;
  // Log lines may follow the error.
  const rest = lines.slice(start + 1);
  const end = rest.findIndex((line) => line.startsWith('{'));
  return { reason: code, message: shortened([first, ...(end < 0 ? rest : rest.slice(0, end))].join('\n')) };
}

function evicted({ status }: Pod): Problem | null {
  if (status?.phase !== 'Failed' || !status.reason) return null;
  return { reason: status.reason, message: shortened(status.message ?? 'the pod failed') };
}

function shortened(text: string): string {
  return text.length <= messageLengthMax ? text : `${text.slice(0, messageLengthMax - 1)}…`;
}
