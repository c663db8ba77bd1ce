// Reads from pods and Deployments what a person wants to know: whether a pod runs, and if not, why, in the words of
// whoever refused it. `kubectl describe` would say the same in fifty lines.

import { defaultClaim, labels, type PodRole } from '@thaw/common/cluster/names.ts';
import { errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import type { ContainerState, ContainerStatus, Deployment, Pod } from '../objects/kubernetes.ts';
import type { DeploymentFacts, PodFacts, Problem } from './facts.ts';

const messageLengthMax = 1000;
/** Number of last log lines that are shown of a container that ended without giving a reason. */
const lastLinesShown = 3;
/** Run time after which a container's next failure begins a new row, as it does for the kubelet. */
const rowMilliseconds = 600_000;

export function deploymentFacts({ spec, status }: Deployment): DeploymentFacts {
  const failure = status?.conditions?.find(({ type, status: is }) => type === 'ReplicaFailure' && is === 'True');
  const message = failure?.message ?? '';
  const reason = /exceeded quota/.test(message) ? 'QuotaExceeded' : 'PodsRefused';
  const refusal = failure ? { reason, message: `${shortened(message)}${quotaRemedy(message)}` } : null;
  return { replicas: spec.replicas ?? 1, refusal };
}

/** The fields of a job that give what a quota wants to be said of each container. */
function quotaRemedy(message: string): string {
  const wanted = [...message.matchAll(/(limits\.[\w-]+) for: /g)].map(([, field]) => field);
  if (wanted.length === 0 || !message.includes('must specify')) return '';
  const fields = 'spec.coordinator.resources, which the broker follows, and in spec.trainers.resources';
  return `; create the job again with ${wanted.join(' and ')} in ${fields}`;
}

/** `now`: milliseconds since 1970; without it nothing is said of how long the pod has waited. */
export function podFacts(pod: Pod, now = 0): PodFacts {
  const { metadata, status = {} } = pod;
  const role = (metadata.labels?.[labels.role] ?? 'trainer') as PodRole;
  const container = containerOf(pod, role);
  const { startedAt, finishedAt } = container?.lastState?.terminated ?? {};
  const ready = status.conditions?.find(({ type, status: is }) => type === 'Ready' && is === 'True');
  return {
    name: metadata.name,
    role,
    isReady: ready !== undefined,
    ...(ready?.lastTransitionTime && { readyAt: new Date(ready.lastTransitionTime).getTime() }),
    isRunning: container?.state?.running !== undefined,
    isDeleting: metadata.deletionTimestamp !== undefined,
    restarts: container?.restartCount ?? 0,
    hasEndedSoon: hasEndedSoon(startedAt, finishedAt),
    awaitsWorkspace: awaitsWorkspace(pod),
    problem:
      evicted(pod) ??
      unplaced(pod) ??
      waiting(container) ??
      unmounted(pod, now) ??
      ended(pod, container?.state) ??
      ended(pod, container?.lastState) ??
      besides(pod, container),
  };
}

/** The status of the container with this name. Kubernetes sorts containers by name, and others may add theirs. */
export function containerOf({ status }: Pod, name: string): ContainerStatus | undefined {
  const containers = status?.containerStatuses ?? [];
  return containers.find((container) => container.name === name) ?? containers[0];
}

export function hasEndedSoon(start: string | undefined, end: string | undefined): boolean {
  return start !== undefined && end !== undefined && millisecondsOf(end) - millisecondsOf(start) < rowMilliseconds;
}

/** Milliseconds since 1970. */
export function millisecondsOf(time: string): number {
  return new Date(time).getTime();
}

/** What is wrong with a container that is not Thaw's own and keeps the pod from being ready. */
function besides(pod: Pod, own: ContainerStatus | undefined): Problem | null {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  for (const container of [...initContainerStatuses, ...containerStatuses]) {
    if (container === own || container.state?.running) continue;
    const problem = waiting(container) ?? ended(pod, container.state) ?? ended(pod, container.lastState);
    if (problem) return { ...problem, message: `container ${container.name}: ${problem.message}` };
  }
  return null;
}

/** A scheduler that has said nothing of the pod may be one that keeps silent about missing claims. */
function awaitsWorkspace({ spec, status }: Pod): boolean {
  const mounts = spec?.volumes?.some(({ persistentVolumeClaim: claim }) => claim?.claimName === defaultClaim);
  if (!mounts || spec?.nodeName !== undefined) return false;
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  return scheduled === undefined || missingClaim(scheduled.message ?? '') === defaultClaim;
}

/** The scheduler has other words for a claim that was made a moment ago, and that one of its caches lacks still. */
function missingClaim(message: string): string | undefined {
  const lagging = /could not find v1\.PersistentVolumeClaim "[^"/]+\/([^"]+)"/;
  return (/persistentvolumeclaim "([^"]+)" not found/.exec(message) ?? lagging.exec(message))?.[1];
}

function unplaced({ metadata, spec, status }: Pod): Problem | null {
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  if (scheduled?.status !== 'False') return null;
  const reason = scheduled.reason === 'SchedulingGated' ? 'WaitingForQuota' : 'Unschedulable';
  const message = shortened(scheduled.message ?? 'no node takes the pod');
  const [, short] = /Insufficient (cpu|memory|ephemeral-storage)/.exec(message) ?? [];
  if (metadata.labels?.[labels.role] === 'trainer' && short !== undefined) {
    const asked = spec?.containers?.find(({ name }) => name === 'trainer')?.resources?.requests?.[short];
    const remedy = `unless spec.trainers.resources.requests.${short} says less`;
    return { reason, message: `${message}; each trainer asks for ${short}: ${asked ?? 'its limit'}, ${remedy}` };
  }
  const missing = missingClaim(message);
  // The operator makes this one in a moment.
  if (missing === defaultClaim) return null;
  if (missing !== undefined) {
    return {
      reason,
      message: `found no PersistentVolumeClaim ${missing} in ${metadata.namespace}; expected it to be made first`,
    };
  }
  if (!/unbound|volume/i.test(message)) return { reason, message };
  // The scheduler does not say why a claim has no volume; the events of the claim do.
  const claims = (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) => (claim ? [claim.claimName] : []));
  const command = `kubectl describe pvc ${claims.join(' ')} -n ${metadata.namespace}`;
  const classless = /unbound immediate/.test(message)
    ? '. Without a default StorageClass, name one as storageClass in the ConfigMap thaw-operator'
    : '';
  return { reason, message: `${message}; \`${command}\` says why${classless}` };
}

/** How long a node may take to mount a pod's volumes before that is worth a word. */
const mountingMilliseconds = 20_000;

/** A pod that has a node and no sandbox yet. Images are pulled after that, and only events say what is missing. */
function unmounted({ metadata, status }: Pod, now: number): Problem | null {
  const sandbox = status?.conditions?.find(({ type }) => type === 'PodReadyToStartContainers');
  if (status?.phase !== 'Pending' || sandbox?.status !== 'False' || !status.startTime) return null;
  if (now - millisecondsOf(status.startTime) < mountingMilliseconds) return null;
  const command = `kubectl describe pod ${metadata.name} -n ${metadata.namespace}`;
  const message = `its node has not mounted its volumes yet: one may be in use on another node, or missing; \`${command}\` says why`;
  return { reason: 'WaitingForVolume', message };
}

/** Reasons that say nothing, or less than the end of the container before does. */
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
  const said = thawError(message);
  if (said) return said;
  if (reason === 'OOMKilled') return { reason: 'OutOfMemory', message: outOfMemory(pod) };
  const lines = message.trim().split('\n').flatMap(wordsOf).slice(-lastLinesShown).join(' / ');
  return { reason: 'ContainerFailed', message: shortened(`ended with exit code ${exitCode}: ${lines || reason}`) };
}

const warningLevel = 40;
/** What TensorFlow says at every start. */
const greeting = /^(WARNING: All log messages before absl|I\d{4} \d\d:)/;

/**
 * What a log line tells of an end. Thaw's own entries are JSON, of which the first may be cut off; only warnings and
 * errors count.
 */
function wordsOf(line: string): string[] {
  if (greeting.test(line)) return [];
  if (!line.startsWith('{') && !line.endsWith('"}')) return [line];
  const [, level = 0] = /"level":(\d+)/.exec(line) ?? [];
  const [, text] = /"msg":("(?:[^"\\]|\\.)*")\}$/.exec(line) ?? [];
  return text !== undefined && Number(level) >= warningLevel ? [JSON.parse(text) as string] : [];
}

function outOfMemory({ metadata, spec }: Pod): string {
  const role = metadata.labels?.[labels.role];
  const limit = spec?.containers?.find(({ name }) => name === role)?.resources?.limits?.memory;
  return limit === undefined
    ? 'its node was short of memory, and ended the container'
    : `the container went over its memory limit, ${limit}, and was ended`;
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
