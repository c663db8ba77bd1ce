// Resource requests and cache budgets of a trainer pod: the coordinator's estimates, unless the user sets them.
// A pod that uses more memory than it requests is evicted first. CPU and disk requests are capped to fit small nodes,
// because decoding and the disk cache adapt to the room that a node has.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { isGpuName } from '@thaw/cluster/names.ts';
import type { TrainerNeeds__Output } from '@thaw/proto/gen/thaw/v1/TrainerNeeds.ts';
import { podCoresMax, podDiskBytesMax } from '@thaw/schedule/cost-constants.ts';
import { bytesInQuantity, jobContainer } from './job-container.ts';
import type { Container, Deployment, Quantities } from './kubernetes.ts';
import type { Resources } from './pod-template.ts';

export interface TrainerSize {
  readonly resources: Resources;
  /** Environment variables that set the trainer's cache budgets in bytes. The trainer chooses any that are absent. */
  readonly environment: Readonly<Record<string, string>>;
}

/** Shares of the user's memory and disk limits that features may fill; the rest is for the trainer's own work. */
const memoryShare = 0.25;
const diskShare = 0.5;
const diskName = 'ephemeral-storage';
/** GKE Autopilot rejects a larger disk request on its general-purpose nodes. */
const autopilotDiskBytesMax = 10 * 2 ** 30;
export const gpuName = 'nvidia.com/gpu';
/** For the usual taint of GPU nodes, which only some clusters tolerate by themselves, and the one in AKS's manual. */
export const gpuTolerations = [
  { key: gpuName, operator: 'Exists', effect: 'NoSchedule' },
  { key: 'sku', operator: 'Equal', value: 'gpu', effect: 'NoSchedule' },
] as const;

/** Memory request until the coordinator has estimated one. */
const memoryDefault = '2Gi';
/** Memory of the nats-server beside the trainer, which queues up to 64 MiB of gradients. */
const natsServerBytes = 128 * 2 ** 20;

/** Size of a trainer's pod. `needs` is null until the coordinator has read the job. */
export function trainerSize({ spec }: FineTuneJob, needs: TrainerNeeds__Output | null): TrainerSize {
  const { gpus, threads, resources = {} } = spec.trainers;
  const { requests = {}, limits = {} } = resources;
  const own = jobContainer('trainer', spec.trainers).resources;
  const estimates = {
    cpu: needs?.processors ?? threads,
    memory: needs ? mebibytes(needs.memoryBytes + natsServerBytes) : memoryDefault,
    ...(needs && { [diskName]: mebibytes(needs.scratchBytes) }),
  };
  const disk = bytesInQuantity(limits[diskName] ?? requests[diskName] ?? own?.requests?.[diskName]);
  // Kubernetes takes a limit without a request as the request too.
  const defaultRequests = Object.entries(estimates).filter(
    ([name]) => requests[name] === undefined && limits[name] === undefined,
  );
  const hasPartialGpu = Object.keys({ ...requests, ...limits }).some((name) => name !== gpuName && isGpuName(name));
  // Dynamic Resource Allocation replaces the limit.
  const hasClaims = (own?.claims?.length ?? 0) > 0;
  const needsLimit = gpus > 0 && !hasPartialGpu && !hasClaims;
  return {
    resources: { requests: Object.fromEntries(defaultRequests), ...(needsLimit && { limits: { [gpuName]: gpus } }) },
    environment: {
      ...inBytes('THAW_FEATURE_BYTES', featureBytes(bytesInQuantity(limits.memory ?? requests.memory), needs)),
      ...inBytes('THAW_DISK_BYTES', disk === undefined ? needs?.cacheBytes : disk * diskShare),
    },
  };
}

/** Memory budget of the feature cache, reduced if training itself needs the memory. */
function featureBytes(memory: number | undefined, needs: TrainerNeeds__Output | null): number | undefined {
  if (memory === undefined) return needs?.featureBytes;
  const nonCacheBytes = needs ? needs.memoryBytes + natsServerBytes - needs.featureBytes : 0;
  return Math.max(0, Math.min(memory * memoryShare, memory - nonCacheBytes));
}

function inBytes(name: string, bytes: number | undefined): Readonly<Record<string, string>> {
  return bytes === undefined ? {} : { [name]: String(Math.floor(bytes)) };
}

/**
 * The strategic merge patch that applies the coordinator's resource estimates. Values set by the user's template or
 * other controllers are preserved, except for GKE Autopilot's defaults. `diskBytesMax` caps the estimated disk request.
 */
export function resizedTemplate(
  deployment: Deployment,
  job: FineTuneJob,
  needs: TrainerNeeds__Output,
  diskBytesMax: number | null = null,
): object {
  const { gpus, threads, cache } = job.spec.trainers;
  const admitted = deployment.spec.template?.spec.containers.find(({ name }) => name === 'trainer');
  const own = jobContainer('trainer', job.spec.trainers);
  const isAutopilot = isOnAutopilot(deployment);
  const kept = isAutopilot ? own : admitted;
  // Autopilot provides a node that fits, and may enforce the requests as limits.
  const cores = isAutopilot ? needs.processors : Math.min(needs.processors, Math.max(threads, podCoresMax));
  // A request above a CPU limit from the user's template would make the pod invalid.
  const processors = gpus > 0 && kept?.resources?.limits?.cpu !== undefined ? threads : cores;
  const capacity = diskCapacity(own, admitted, isAutopilot);
  const cap = Math.min(diskBytesMax ?? Infinity, isAutopilot ? autopilotDiskBytesMax : Infinity);
  // A trainer prefers `cache.disk` to the budget in its environment, so that cache cannot shrink.
  const fitted = withinDisk(needs, capacity ?? (cache?.disk === undefined ? cap : Infinity));
  const canExceedRequest = capacity === undefined && cap === Infinity && cache?.disk === undefined;
  const requested = canExceedRequest ? withinDisk(needs, podDiskBytesMax) : fitted;
  const scratchBytes = Math.min(requested.scratchBytes, wholeMebibytes(capacity ?? Infinity));
  const [before, desired] = [trainerSize(job, null), trainerSize(job, { ...fitted, scratchBytes, processors })];
  const requests = untouched(kept?.resources?.requests, before.resources.requests, desired.resources.requests);
  const current = Object.fromEntries((kept?.env ?? []).map(({ name, value = '' }) => [name, value]));
  const budgets = { ...desired.environment, ...diskBudgetWithin(capacity, desired, needs) };
  const environment = untouched(current, before.environment, budgets);
  const env = Object.entries(environment).map(([name, value]) => ({ name, value: String(value) }));
  // The limits that Autopilot has copied from the first requests follow the new ones.
  const limits = Object.entries(requests).filter(
    ([name]) => admitted?.resources?.limits?.[name] !== undefined && kept?.resources?.limits?.[name] === undefined,
  );
  const resources = { requests, ...(limits.length > 0 && { limits: Object.fromEntries(limits) }) };
  const changed: Container = { name: 'trainer', resources, env };
  return { spec: { containers: [changed] } };
}

/** Autopilot annotates a Deployment when it writes its default resources, such as 1 GiB of disk, into the template. */
export function isOnAutopilot({ metadata }: Deployment): boolean {
  return Object.keys(metadata.annotations ?? {}).some((key) => key.startsWith('autopilot.gke.io/'));
}

/** The disk space that is fixed for the container, in bytes. Undefined if the operator can choose it. */
function diskCapacity(own: Container, admitted: Container | undefined, isAutopilot: boolean): number | undefined {
  const { requests, limits } = admitted?.resources ?? {};
  // Autopilot enforces the request as the limit.
  if (isAutopilot) {
    const isFixed = (own.resources?.requests?.[diskName] ?? own.resources?.limits?.[diskName]) !== undefined;
    return isFixed ? bytesInQuantity(requests?.[diskName] ?? limits?.[diskName]) : undefined;
  }
  return bytesInQuantity(limits?.[diskName]);
}

/** Shrinks the disk cache until the trainer fits in `bytes`. Weights and downloads alone may still exceed them. */
function withinDisk(needs: TrainerNeeds__Output, bytes: number): TrainerNeeds__Output {
  if (needs.scratchBytes <= bytes) return needs;
  const cacheBytes = cacheRoom(needs, wholeMebibytes(bytes));
  const otherBytes = needs.scratchBytes - (needs.cacheBytes ?? 0);
  return { ...needs, scratchBytes: otherBytes + cacheBytes, cacheBytes };
}

/** The part of `bytes` that weights and downloads leave to the cache. */
function cacheRoom({ scratchBytes, cacheBytes = 0 }: TrainerNeeds__Output, bytes: number): number {
  return Math.max(0, bytes - (scratchBytes - cacheBytes));
}

/** Lowers the disk budget to the room below the container's limit, at which the kubelet evicts the pod. */
function diskBudgetWithin(capacity: number | undefined, { environment }: TrainerSize, needs: TrainerNeeds__Output) {
  if (capacity === undefined) return {};
  const budget = Number(environment.THAW_DISK_BYTES ?? Infinity);
  return inBytes('THAW_DISK_BYTES', Math.min(budget, cacheRoom(needs, capacity)));
}

/** The entries of `desired` whose values in `current` are absent or still the operator's defaults. */
function untouched(current: Quantities = {}, defaults: Quantities = {}, desired: Quantities = {}): Quantities {
  const isOurs = ([name]: [string, unknown]): boolean =>
    current[name] === undefined || String(current[name]) === String(defaults[name]);
  return Object.fromEntries(Object.entries(desired).filter(isOurs));
}

/** Rounds down, because a request is rounded up to mebibytes and must not exceed its limit. */
function wholeMebibytes(bytes: number): number {
  return Math.floor(bytes / 2 ** 20) * 2 ** 20;
}

/** A number of bytes in Kubernetes' notation, such as 512Mi. */
export function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)}Mi`;
}
