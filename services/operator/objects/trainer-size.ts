// Resource requests and cache budgets of a trainer pod: the coordinator's estimates, unless the user sets them.
// Accurate requests matter, because a pod that uses more than it requests is evicted first.

import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { byteQuantityPattern, bytesOfQuantity } from '@thaw/common/text/byte-quantity.ts';
import type { TrainerNeeds__Output } from '@thaw/proto/gen/thaw/v1/TrainerNeeds.ts';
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
export const gpuName = 'nvidia.com/gpu';
/** For the usual taint of GPU nodes. Only some clusters add this toleration themselves, and only for a GPU limit. */
export const gpuToleration = { key: gpuName, operator: 'Exists', effect: 'NoSchedule' } as const;

/** Memory request until the coordinator has estimated one. */
const memoryDefault = '2Gi';
/** Memory of the nats-server beside the trainer, which queues up to 64 MiB of gradients. */
const natsServerBytes = 128 * 2 ** 20;

/** Size of a trainer's pod. `needs` is null until the coordinator has read the job. */
export function trainerSize({ spec }: FineTuneJob, needs: TrainerNeeds__Output | null): TrainerSize {
  const { gpus, threads, resources = {}, template } = spec.trainers;
  const { requests = {}, limits = {} } = resources;
  const estimates = {
    cpu: needs?.processors ?? threads,
    memory: needs ? mebibytes(needs.memoryBytes + natsServerBytes) : memoryDefault,
    ...(needs && { 'ephemeral-storage': mebibytes(needs.scratchBytes) }),
  };
  const disk = bytesInQuantity(limits['ephemeral-storage'] ?? requests['ephemeral-storage']);
  // Kubernetes takes a limit without a request as the request too.
  const defaultRequests = Object.entries(estimates).filter(
    ([name]) => requests[name] === undefined && limits[name] === undefined,
  );
  const hasPartialGpu = Object.keys({ ...requests, ...limits }).some(isOtherGpuName);
  const needsLimit = gpus > 0 && !hasPartialGpu && !hasClaims(template);
  return {
    resources: { requests: Object.fromEntries(defaultRequests), ...(needsLimit && { limits: { [gpuName]: gpus } }) },
    environment: {
      ...inBytes('THAW_FEATURE_BYTES', featureBytes(bytesInQuantity(limits.memory ?? requests.memory), needs)),
      ...inBytes('THAW_DISK_BYTES', disk === undefined ? needs?.cacheBytes : disk * diskShare),
    },
  };
}

/**
 * Whether a resource is a MIG instance, a shared GPU or a GPU under another name, and so replaces the request for
 * nvidia.com/gpu. Administrators choose such names freely, so only the usual names of network adapters are excluded.
 */
function isOtherGpuName(name: string): boolean {
  const isAdapter = /hostdev|sriov|rdma|roce|infiniband|mlnx|mlx|[/_-](ib|nic|net|vf)s?([\d_-]|$)/i.test(name);
  return name.startsWith('nvidia.com/') && name !== gpuName && !isAdapter;
}

/** Whether the trainer's container gets devices by Dynamic Resource Allocation. The template is not validated. */
function hasClaims(template: FineTuneJob['spec']['trainers']['template']): boolean {
  const { containers } = (template?.spec ?? {}) as { readonly containers?: unknown };
  return (
    Array.isArray(containers) &&
    containers.some((container) => container?.name === 'trainer' && container.resources?.claims?.length > 0)
  );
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
 * other controllers are preserved.
 */
export function resizedTemplate(deployment: Deployment, job: FineTuneJob, needs: TrainerNeeds__Output): object {
  const container = deployment.spec.template?.spec.containers.find(({ name }) => name === 'trainer');
  // A request above a CPU limit from the user's template would make the pod invalid.
  const keepsCpu = job.spec.trainers.gpus > 0 && container?.resources?.limits?.cpu !== undefined;
  const processors = keepsCpu ? job.spec.trainers.threads : needs.processors;
  const [before, desired] = [trainerSize(job, null), trainerSize(job, { ...needs, processors })];
  const requests = untouched(container?.resources?.requests, before.resources.requests, desired.resources.requests);
  const current = Object.fromEntries((container?.env ?? []).map(({ name, value = '' }) => [name, value]));
  const environment = untouched(current, before.environment, desired.environment);
  const env = Object.entries(environment).map(([name, value]) => ({ name, value: String(value) }));
  const changed: Container = { name: 'trainer', resources: { requests }, env: env as NonNullable<Container['env']> };
  return { spec: { containers: [changed] } };
}

/** The entries of `desired` whose values in `current` are absent or still the operator's defaults. */
function untouched(current: Quantities = {}, defaults: Quantities = {}, desired: Quantities = {}): Quantities {
  const isOurs = ([name]: [string, unknown]): boolean =>
    current[name] === undefined || String(current[name]) === String(defaults[name]);
  return Object.fromEntries(Object.entries(desired).filter(isOurs));
}

function bytesInQuantity(given: string | number | undefined): number | undefined {
  const text = String(given ?? '');
  return byteQuantityPattern.test(text) ? bytesOfQuantity(text) : undefined;
}

/** A number of bytes in Kubernetes' notation, such as 512Mi. */
function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)}Mi`;
}
