// Builds the Deployment and Service that serve a trained model from a workspace. Pure.

import path from 'node:path';
import { labels } from '@thaw/cluster/names.ts';
import {
  architectureSelector,
  type PodUsers,
  restrictedContainer,
  restrictedPod,
  workspaceAffinity,
  workspaceLabel,
} from '@thaw/cluster/restricted-pod.ts';
import { pullSecretsOf } from '@thaw/operator/objects/pull-secrets.ts';
import { gpuName, gpuTolerations } from '@thaw/operator/objects/trainer-size.ts';

export interface ServedModel {
  /** Name of the job that has trained the model. */
  readonly name: string;
  readonly namespace: string;
  /** The workspace's claim and the output folder in it. */
  readonly claim: string;
  readonly folder: string;
  /**
   * Whether the folder is a recurring job's symlink. The pod then mounts the parent folder, which contains the runs.
   */
  readonly isFollowed?: boolean;
  /** The trainer image, which includes TensorFlow. */
  readonly image: string;
  readonly imagePullSecrets: readonly string[];
  /** The image's CPU architecture as Kubernetes names it, or null if unknown. */
  readonly architecture: string | null;
  readonly hasGpu?: boolean;
  readonly users: PodUsers;
  /** Further arguments of `thaw serve`. */
  readonly options: readonly string[];
}

const port = 8080;
const modelFolder = '/model';
const secretFolder = '/secret';
const role = 'serve';
/** Large models take minutes to be read from a slow volume. */
const startSecondsMax = 600;
const cpuLimits = { cpu: '4', memory: '4Gi' };
/** The CUDA libraries need host memory too. */
const gpuLimits = { ...cpuLimits, memory: '8Gi', [gpuName]: 1 };

export function servingObjects(model: ServedModel): readonly object[] {
  const { name, namespace } = model;
  const selector = { 'app.kubernetes.io/name': `thaw-${role}`, 'app.kubernetes.io/instance': name };
  const metadata = {
    name: servedName(name),
    namespace,
    labels: { ...selector, [labels.partOf]: 'thaw' },
  };
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        replicas: 1,
        // A new pod on another node would wait forever for the volume that the old one holds.
        strategy: { type: 'Recreate' },
        selector: { matchLabels: selector },
        template: {
          metadata: { labels: { ...metadata.labels, ...workspaceLabel(model.claim) } },
          spec: podSpec(model),
        },
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector, ports: [{ name: 'http', port: 80, targetPort: 'http' }] },
    },
  ];
}

function podSpec(model: ServedModel): object {
  const { name, claim, folder, isFollowed, image, imagePullSecrets, architecture, users, options } = model;
  const modelPath = `${modelFolder}/${name}`;
  const mounted = isFollowed
    ? { mountPath: modelFolder, subPath: path.posix.dirname(folder) }
    : { mountPath: modelPath, subPath: folder };
  const probe = { httpGet: { path: '/healthz', port: 'http' }, periodSeconds: 5 };
  return {
    ...restrictedPod(users),
    ...pullSecretsOf({ imagePullSecrets }),
    ...(architecture !== null && { nodeSelector: architectureSelector(architecture) }),
    ...(model.hasGpu && { tolerations: gpuTolerations }),
    affinity: workspaceAffinity(claim),
    containers: [
      {
        name: role,
        image,
        command: ['thaw', 'serve', modelPath, '--listen', `[::]:${port}`, ...options],
        env: [
          { name: 'HOME', value: '/tmp' },
          { name: 'THAW_SERVE_TOKEN_FILE', value: `${secretFolder}/token` },
        ],
        ports: [{ name: 'http', containerPort: port }],
        resources: { requests: { cpu: '1', memory: '1Gi' }, limits: model.hasGpu ? gpuLimits : cpuLimits },
        ...restrictedContainer,
        startupProbe: { ...probe, failureThreshold: startSecondsMax / probe.periodSeconds },
        readinessProbe: probe,
        // The server restarts lost workers itself, so restart the container only after a long outage.
        livenessProbe: { ...probe, periodSeconds: 10, failureThreshold: 12 },
        volumeMounts: [
          { name: 'workspace', ...mounted, readOnly: true },
          { name: 'secret', mountPath: secretFolder, readOnly: true },
          { name: 'tmp', mountPath: '/tmp' },
          { name: 'cache', mountPath: '/cache' },
        ],
      },
    ],
    volumes: [
      { name: 'workspace', persistentVolumeClaim: { claimName: claim } },
      // Until the user creates it, only `kubectl port-forward` reaches the model.
      { name: 'secret', secret: { secretName: servedName(name), optional: true } },
      { name: 'tmp', emptyDir: { sizeLimit: '4Gi' } },
      { name: 'cache', emptyDir: { sizeLimit: '1Gi' } },
    ],
  };
}

/** The name of the Deployment, the Service and the Secret that serve a job's model. */
export function servedName(job: string): string {
  return `${job}-${role}`;
}
