// A job's preprocessing pods, which make its compact copies without a GPU. They authenticate like trainers, connect
// only to the coordinator and the bucket, and listen on no port.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { coresInQuantity } from '@thaw/common/text/byte-quantity.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import type { PreprocessingStatus__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingStatus.ts';
import { deployment } from './deployment.ts';
import { withoutGpuTemplate } from './gpu-nodes.ts';
import { jobContainer } from './job-container.ts';
import type { Deployment, Quantities } from './kubernetes.ts';
import { overlaid } from './overlay.ts';
import { allocatableMemory, type EnvironmentVariable, scratch } from './pod-template.ts';
import type { Settings } from './settings.ts';
import { mebibytes } from './trainer-size.ts';
import { clientEnvironment, clientVolumes } from './trainers.ts';

/** The default requests of one pod, as the coordinator reports them. */
export interface PreprocessorNeeds extends Pick<PreprocessingStatus__Output, 'cores' | 'memoryBytes'> {
  /** Null to request no disk. */
  readonly scratchBytes: number | null;
}

/** A pod needs up to 10 s to upload the copies that it has finished. */
const graceSeconds = 15;
/** Lets the Cluster Autoscaler remove a pod's node although the pod has an emptyDir. */
const safeToEvict = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'true' } as const;

/** GKE Autopilot gives GPU nodes only to pods that request a GPU, and rejects an affinity for most labels. */
export function preprocessorDeployment(
  job: FineTuneJob,
  { image, podUsers }: Settings,
  needs: PreprocessorNeeds,
  { isAutopilot = false } = {},
): Deployment {
  const fields = job.spec.preprocessing ?? {};
  const template = overlaid(fields.template ?? {}, isAutopilot ? {} : withoutGpuTemplate(fields)) as Fields;
  const { cores, requests } = sizeOf(job, needs);
  const env: readonly EnvironmentVariable[] = [
    ...clientEnvironment(job),
    { name: 'THAW_PREPROCESSOR_CORES', value: String(cores) },
  ];
  const volumes = [...scratch, ...clientVolumes(job), allocatableMemory('preprocessor')];
  return deployment(
    job,
    {
      role: 'preprocessor',
      image,
      users: podUsers,
      command: ['thaw-preprocessor'],
      env,
      ports: [],
      volumes,
      resources: { requests },
      graceSeconds,
      annotations: safeToEvict,
      inherited: bucketAccess(job, new Set([...env, ...volumes].map(({ name }) => name))),
    },
    { ...fields, template },
  );
}

/** The whole cores that a pod may use, and the requests that the job leaves to the operator. */
function sizeOf({ spec }: FineTuneJob, needs: PreprocessorNeeds): { cores: number; requests: Quantities } {
  const { requests = {}, limits = {} } = jobContainer('preprocessor', spec.preprocessing).resources ?? {};
  const given = coresInQuantity(limits.cpu ?? requests.cpu);
  const cores = Math.max(1, Math.floor(Number.isNaN(given) ? needs.cores : given));
  // Each core has its own decoder and downloads.
  const scale = Math.max(1, cores / Math.max(1, needs.cores));
  const estimates = {
    cpu: cores,
    memory: mebibytes(scale * needs.memoryBytes),
    ...(needs.scratchBytes !== null && { 'ephemeral-storage': mebibytes(scale * needs.scratchBytes) }),
  };
  // Kubernetes takes a limit without a request as the request too.
  const open = Object.entries(estimates).filter(([name]) => (requests[name] ?? limits[name]) === undefined);
  return { cores, requests: Object.fromEntries(open) };
}

/**
 * A pod template with the settings through which trainers reach the bucket, such as a proxy and its CA certificate:
 * their environment, their ConfigMap and Secret volumes, and their DNS settings. `reserved` has the names of the
 * operator's own variables and volumes.
 */
function bucketAccess({ spec: { trainers, preprocessing } }: FineTuneJob, reserved: ReadonlySet<string>): Fields {
  const pod = isFields(trainers.template?.spec) ? trainers.template.spec : {};
  const container = itemsOf(pod.containers).find(({ name }) => name === 'trainer') ?? {};
  const isFree = ({ name }: Fields): boolean => !reserved.has(String(name));
  const volumes = itemsOf(pod.volumes).filter((one) => isFree(one) && (one.configMap ?? one.secret ?? one.projected));
  const volumeMounts = itemsOf(container.volumeMounts).filter(({ name }) => volumes.some((one) => one.name === name));
  // A resourceFieldRef may name the trainer's container.
  const env = itemsOf(container.env).filter(
    (one) => isFree(one) && !(isFields(one.valueFrom) && one.valueFrom.resourceFieldRef),
  );
  const envFrom = preprocessing?.envFrom ?? container.envFrom ?? trainers.envFrom;
  const dns = Object.entries(pod).filter(([field]) => ['dnsPolicy', 'dnsConfig', 'hostAliases'].includes(field));
  const containers = [{ name: 'preprocessor', env, volumeMounts, ...(envFrom !== undefined && { envFrom }) }];
  return { spec: { ...Object.fromEntries(dns), containers, volumes } };
}

function itemsOf(list: unknown): readonly Fields[] {
  return Array.isArray(list) ? list.filter(isFields) : [];
}
