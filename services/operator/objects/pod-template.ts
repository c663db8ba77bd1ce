// The pod template of every role: the restricted Pod Security Standard, no API token, a read-only root with writable
// folders, and the user's fields for resources, nodes and the rest.

import path from 'node:path';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { PodRole } from '@thaw/cluster/names.ts';
import {
  architectureSelector,
  ownArchitecture,
  type PodUsers,
  restrictedContainer,
  restrictedPod,
} from '@thaw/cluster/restricted-pod.ts';
import { allocatableMemoryFile } from '@thaw/common/system/available-memory.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { overlaid } from './overlay.ts';
import { labelsOf } from './owned.ts';

/** Seconds that a pod tolerates an unreachable node. The Kubernetes default is 300. */
const lostNodeSeconds = 30;

export type UserFields = Pick<
  NonNullable<JobSpec['coordinator']>,
  'resources' | 'nodeSelector' | 'tolerations' | 'priorityClassName' | 'serviceAccountName' | 'envFrom' | 'template'
>;

export type EnvironmentVariable =
  | { readonly name: string; readonly value: string }
  | { readonly name: string; readonly valueFrom: Readonly<Record<string, unknown>> };

export interface PodParts {
  readonly role: PodRole;
  readonly image: string;
  /** Whether Thaw or the cluster chooses the pod's user and group IDs. */
  readonly users: PodUsers;
  readonly command: readonly string[];
  readonly env: readonly EnvironmentVariable[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumes: readonly Volume[];
  /** Resources of the container, unless the user sets them. */
  readonly resources: Resources;
  /** Readiness probe of the container. Without one, a running container is ready. */
  readonly ready?: Readonly<Record<string, unknown>>;
  /** Startup probe of the container, which is not ready before it succeeds. */
  readonly started?: Readonly<Record<string, unknown>>;
  readonly graceSeconds: number;
  /** Labels besides those that all objects of the role have. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly affinity?: unknown;
  readonly topologySpreadConstraints?: readonly unknown[];
  /** A pod template that is merged in before the user's. */
  readonly inherited?: Readonly<Record<string, unknown>>;
}

export interface Volume {
  readonly name: string;
  readonly mountPath: string;
  readonly isReadOnly?: boolean;
  /** Folder in the volume; the whole volume by default. */
  readonly subPath?: string;
  /** Source of the volume, such as {emptyDir: {}}. */
  readonly source: Readonly<Record<string, unknown>>;
}

export interface Resources {
  readonly requests?: Readonly<Record<string, string | number>> | undefined;
  readonly limits?: Readonly<Record<string, string | number>> | undefined;
}

export function podTemplate(job: FineTuneJob, parts: PodParts, fields: UserFields = {}): unknown {
  const { role, volumes, graceSeconds, labels, annotations, affinity, topologySpreadConstraints } = parts;
  const { nodeSelector, tolerations = [], priorityClassName, serviceAccountName, template = {} } = fields;
  const base = {
    metadata: { labels: { ...labelsOf(job, role), ...labels }, ...(annotations && { annotations }) },
    spec: {
      ...restrictedPod(parts.users),
      terminationGracePeriodSeconds: graceSeconds,
      ...(affinity !== undefined && { affinity }),
      ...(topologySpreadConstraints && { topologySpreadConstraints }),
      // The operator runs the coordinator image, so its own CPU architecture is the one that the images were built for.
      nodeSelector: { ...architectureSelector(ownArchitecture), ...nodeSelector },
      ...(priorityClassName !== undefined && { priorityClassName }),
      ...(serviceAccountName !== undefined && { serviceAccountName }),
      tolerations: [...['not-ready', 'unreachable'].map(lostNodeToleration), ...tolerations],
      containers: [container(parts, fields)],
      volumes: volumes.map(({ name, source }) => ({ name, ...source })),
    },
  };
  return overlaid(overlaid(base, parts.inherited ?? {}), template);
}

function container(
  { role, image, command, env, ports, volumes, resources, ready, started }: PodParts,
  fields: UserFields,
) {
  const { envFrom, resources: wanted } = fields;
  return {
    name: role,
    image,
    command,
    env,
    ...(envFrom && { envFrom }),
    ports,
    resources: {
      requests: { ...resources.requests, ...wanted?.requests },
      limits: { ...resources.limits, ...wanted?.limits },
    },
    ...restrictedContainer,
    ...(ready && { readinessProbe: ready }),
    ...(started && { startupProbe: started }),
    volumeMounts: volumes.map(({ name, mountPath, isReadOnly, subPath }) => ({
      name,
      mountPath,
      ...(isReadOnly && { readOnly: true }),
      ...(subPath !== undefined && { subPath }),
    })),
  };
}

function lostNodeToleration(taint: string) {
  return {
    key: `node.kubernetes.io/${taint}`,
    operator: 'Exists',
    effect: 'NoExecute',
    tolerationSeconds: lostNodeSeconds,
  };
}

/** A writable /tmp, which is also HOME, because many programs and libraries write there. */
export const scratch: readonly Volume[] = [
  { name: 'tmp', mountPath: '/tmp', source: { emptyDir: { sizeLimit: '4Gi' } } },
];

/**
 * Keeps Karpenter from moving a pod in order to consolidate nodes. The Cluster Autoscaler by default spares pods that have
 * an emptyDir. Its own annotation, `safe-to-evict: 'false'`, would keep GKE Autopilot from adding spot nodes.
 */
export const doNotDisrupt = { 'karpenter.sh/do-not-disrupt': 'true' } as const;

/** Tells a container that has no memory limit how much of its node's memory all pods together may use. */
export function allocatableMemory(containerName: PodRole): Volume {
  const { dir, base } = path.posix.parse(allocatableMemoryFile);
  const items = [{ path: base, resourceFieldRef: { containerName, resource: 'limits.memory' } }];
  return { name: 'allocatable', mountPath: dir, isReadOnly: true, source: { downwardAPI: { items } } };
}

/** An environment variable whose value is in a Secret. */
export function secretValue(name: string, secretName: string, key: string): EnvironmentVariable {
  return { name, valueFrom: { secretKeyRef: { name: secretName, key } } };
}

/** A volume source that has some keys of a Secret as files. */
export function secretFiles(secretName: string, keys: readonly string[]): Readonly<Record<string, unknown>> {
  return { secret: { secretName, defaultMode: 0o440, items: keys.map((key) => ({ key, path: key })) } };
}
