// A job's trainers: one pod per device, each with its own cache. They get data and weights from the coordinator and
// from each other. They mount only the workspace's shared feature folder, if the job has one.

import path from 'node:path';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { defaultClaim, ports, workspaceFolder } from '@thaw/cluster/names.ts';
import { workspaceAffinity, workspaceLabel } from '@thaw/cluster/restricted-pod.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import { trainerMemory } from '@thaw/common/system/glibc-memory.ts';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import { loaderEnvironment } from '@thaw/tasks/modalities/loader-layout.ts';
import { coordinatorAddress } from './coordinator.ts';
import { certificateKeys, credentialKeys, credentialsName } from './credentials.ts';
import { deployment } from './deployment.ts';
import type { Deployment } from './kubernetes.ts';
import { selectorOf } from './owned.ts';
import {
  allocatableMemory,
  doNotDisrupt,
  type EnvironmentVariable,
  type PodParts,
  scratch,
  secretFiles,
  secretValue,
  type Volume,
} from './pod-template.ts';
import type { Settings } from './settings.ts';
import { gpuTolerations, type TrainerSize, trainerSize } from './trainer-size.ts';

const certificatesFolder = '/certs';
const cacheFolder = '/cache';
/** Seconds for storing the state, and for another trainer to take over, when a node is drained. */
const graceSecondsDefault = 30;
/**
 * Trainers connect to each other's pod addresses, with their own mutual TLS. An Istio sidecar does not recognize such a
 * destination, so a STRICT policy would reject the connection.
 */
const sidecarBypass = {
  'traffic.sidecar.istio.io/excludeInboundPorts': `${ports.blobs},${ports.gradients}`,
  'traffic.sidecar.istio.io/excludeOutboundPorts': `${ports.blobs},${ports.gradients}`,
};

export function trainerObjects(
  job: FineTuneJob,
  { trainerImage, workspaceAccess, podUsers }: Settings,
): readonly Deployment[] {
  const { gpus, tolerations = [] } = job.spec.trainers;
  const size = trainerSize(job, null);
  const shared = sharedFeatures(job);
  const isOnOneNode = shared.length > 0 && claimOf(job) === defaultClaim && workspaceAccess === 'ReadWriteOnce';
  const pods = deployment(
    job,
    {
      role: 'trainer',
      image: trainerImage,
      users: podUsers,
      command: ['thaw-trainer'],
      env: environment(job, size),
      ports: [
        { name: 'blobs', containerPort: ports.blobs },
        { name: 'tls-gradients', containerPort: ports.gradients },
        { name: 'metrics', containerPort: ports.metrics },
      ],
      volumes: [...scratch, ...clientVolumes(job), allocatableMemory('trainer'), ...shared],
      resources: size.resources,
      // Only a member that trains is ready, not one that loads, waits or was released.
      ready: { httpGet: { path: '/ready', port: ports.metrics }, periodSeconds: 2 },
      graceSeconds: graceSecondsOf(job),
      ...(shared.length > 0 && { labels: workspaceLabel(claimOf(job)) }),
      ...packing(job),
      ...(isOnOneNode && { affinity: workspaceAffinity(claimOf(job)) }),
      annotations: { ...doNotDisrupt, ...sidecarBypass },
    },
    { ...job.spec.trainers, tolerations: gpus > 0 ? [...gpuTolerations, ...tolerations] : tolerations },
  );
  return [pods];
}

/**
 * Prefers nodes that already run a trainer of the job, because gradients are summed within a node before they cross the
 * network. Empty if the user's template places pods relative to each other: packing could outweigh its preferences.
 */
function packing(job: FineTuneJob): Pick<PodParts, 'affinity' | 'topologySpreadConstraints'> {
  const { affinity, topologySpreadConstraints } = (job.spec.trainers.template?.spec ?? {}) as {
    readonly affinity?: Readonly<Record<string, unknown>> | null;
    readonly topologySpreadConstraints?: unknown;
  };
  if (topologySpreadConstraints || affinity?.podAffinity || affinity?.podAntiAffinity) return {};
  const podAffinityTerm = {
    labelSelector: { matchLabels: selectorOf(job, 'trainer') },
    topologyKey: 'kubernetes.io/hostname',
  };
  return {
    affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] } },
    // This constraint has no effect but to replace the scheduler's default, which outweighs the affinity as a node fills.
    topologySpreadConstraints: [{ ...podAffinityTerm, maxSkew: 10_000, whenUnsatisfiable: 'ScheduleAnyway' }],
  };
}

/**
 * The volume for shared features, mounted at the same path as in the coordinator, which creates the folder. An absolute
 * path refers to a volume from the job's own templates, and a bucket needs no volume.
 */
function sharedFeatures(job: FineTuneJob): readonly Volume[] {
  const { shared } = job.spec.trainers.cache ?? {};
  if (!shared?.startsWith('file:')) return [];
  const subPath = path.posix.normalize(shared.slice('file:'.length)).replace(/\/$/, '');
  if (subPath === '' || subPath === '.' || escapesFolder(subPath)) return [];
  const source = { persistentVolumeClaim: { claimName: claimOf(job) } };
  return [{ name: 'features', mountPath: `${workspaceFolder}/${subPath}`, subPath, source }];
}

/** The trainer pod's termination grace period. It is passed to the trainer, because a process cannot query it. */
function graceSecondsOf({ spec }: FineTuneJob): number {
  const { terminationGracePeriodSeconds: given } = (spec.trainers.template?.spec ?? {}) as Readonly<
    Record<string, unknown>
  >;
  return typeof given === 'number' && Number.isInteger(given) && given >= 0 ? given : graceSecondsDefault;
}

function environment(job: FineTuneJob, size: TrainerSize): readonly EnvironmentVariable[] {
  const values = {
    ...trainerMemory,
    ...(job.spec.trainers.gpus > 0 && loaderEnvironment),
    THAW_TRAINER_LISTEN: `[::]:${ports.blobs}`,
    THAW_GRADIENT_PORT: String(ports.gradients),
    THAW_METRICS_LISTEN: `[::]:${ports.metrics}`,
    THAW_GRACE_SECONDS: String(graceSecondsOf(job)),
    ...size.environment,
  };
  return [
    ...clientEnvironment(job),
    ...Object.entries(values).map(([name, value]) => ({ name, value })),
    { name: 'THAW_NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
  ];
}

/** The variables with which a trainer or a preprocessing pod connects to the coordinator. */
export function clientEnvironment(job: FineTuneJob): readonly EnvironmentVariable[] {
  const values = {
    HOME: '/tmp',
    THAW_REPLACED: '1',
    THAW_COORDINATOR: coordinatorAddress(job),
    THAW_CERTS: certificatesFolder,
    THAW_CACHE: cacheFolder,
  };
  return [
    ...Object.entries(values).map(([name, value]) => ({ name, value })),
    { name: 'THAW_TRAINER_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    secretValue('THAW_TOKEN', credentialsName(job), credentialKeys.token),
  ];
}

/** The folders that `clientEnvironment` names. */
export function clientVolumes(job: FineTuneJob): readonly Volume[] {
  const certificates = secretFiles(credentialsName(job), certificateKeys('trainer'));
  return [
    { name: 'cache', mountPath: cacheFolder, source: { emptyDir: {} } },
    { name: 'certificates', mountPath: certificatesFolder, isReadOnly: true, source: certificates },
  ];
}
