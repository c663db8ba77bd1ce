// Runs a temporary pod that mounts a workspace, with the same image and security restrictions as a coordinator. The pod
// is deleted on every exit path and also exits by itself when idle.

import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { labels, workspaceFolder } from '@thaw/cluster/names.ts';
import {
  architectureSelector,
  type PodUsers,
  restrictedContainer,
  restrictedPod,
  workspaceAffinity,
  workspaceLabel,
} from '@thaw/cluster/restricted-pod.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { podFacts } from '@thaw/operator/core/pod-facts.ts';
import type { Pod } from '@thaw/operator/objects/kubernetes.ts';
import { pullSecretsOf } from '@thaw/operator/objects/pull-secrets.ts';
import type { Kubectl } from '../kubectl.ts';
import { openWorkspace, type Workspace } from './open-workspace.ts';

export interface WorkspacePodOptions {
  /** The resolved namespace of the pod. */
  readonly namespace: string;
  readonly claim: string;
  readonly image: string;
  /** Names of Secrets that the image is pulled with. */
  readonly imagePullSecrets?: readonly string[];
  /** The image's CPU architecture as Kubernetes names it, or null if unknown. */
  readonly architecture: string | null;
  /** Whether Thaw or the cluster (OpenShift) assigns the pod's user ID. */
  readonly users: PodUsers;
  /** Called whenever the reason why the pod is not ready changes. */
  readonly waiting?: (why: string) => void;
  /** Rejects when the user asks to stop. */
  readonly stopped?: Promise<never>;
}

const role = 'workspace';
const container = 'workspace';
/** Maximum lifetime of the pod, and therefore of an upload. */
const lifeSecondsMax = 24 * 3600;
const pollMilliseconds = 500;
/** How long to wait for a node, a volume and an image. */
const readyMilliseconds = 600_000;
/** Failure reasons that waiting does not fix. */
const fatalReasons = ['InvalidImageName', 'ErrImageNeverPull', 'CreateContainerConfigError', 'ContainerFailed'];

export async function withWorkspacePod<T>(
  kubectl: Kubectl,
  options: WorkspacePodOptions,
  work: (workspace: Workspace) => Promise<T>,
): Promise<T> {
  const name = `thaw-workspace-${randomBytes(4).toString('hex')}`;
  const remove = (...which: readonly string[]): Promise<unknown> =>
    kubectl.run(['delete', 'pods', ...which, '--ignore-not-found', '--wait=false'], { isLast: true });
  const sessions: Workspace[] = [];
  const use = async (): Promise<T> => {
    await kubectl.run(['create', '--filename=-'], { input: JSON.stringify(podOf(name, options)) });
    await untilRunning(kubectl, name, options.waiting);
    const exec = ['exec', `pod/${name}`, '--stdin', `--container=${container}`];
    const workspace = await openWorkspace(kubectl, options.namespace, exec);
    sessions.push(workspace);
    return work(workspace);
  };
  try {
    return await Promise.race([use(), ...(options.stopped ? [options.stopped] : [])]);
  } finally {
    for (const session of sessions) session.close();
    await remove(name).catch(() => undefined); // otherwise it exits when idle
  }
}

export function podOf(
  name: string,
  { claim, image, architecture, users, imagePullSecrets = [] }: WorkspacePodOptions,
): object {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      labels: { [labels.managedBy]: 'thaw', [labels.partOf]: 'thaw', [labels.role]: role, ...workspaceLabel(claim) },
    },
    spec: {
      restartPolicy: 'Never',
      activeDeadlineSeconds: lifeSecondsMax,
      terminationGracePeriodSeconds: 2,
      ...restrictedPod(users),
      ...pullSecretsOf({ imagePullSecrets }),
      ...(architecture !== null && { nodeSelector: architectureSelector(architecture) }),
      affinity: workspaceAffinity(claim),
      containers: [
        {
          name: container,
          image,
          command: ['thaw', 'workspace', 'wait'],
          env: [{ name: 'HOME', value: '/tmp' }],
          // Some namespaces require limits.
          resources: { requests: { cpu: '100m', memory: '128Mi' }, limits: { cpu: '2', memory: '1Gi' } },
          ...restrictedContainer,
          volumeMounts: [
            { name: 'workspace', mountPath: workspaceFolder },
            { name: 'tmp', mountPath: '/tmp' },
          ],
        },
      ],
      volumes: [
        { name: 'workspace', persistentVolumeClaim: { claimName: claim } },
        { name: 'tmp', emptyDir: { sizeLimit: '1Gi' } },
      ],
    },
  };
}

/** Waits until the pod runs. Throws ClusterFailed with the reason that the pod gives. */
async function untilRunning(kubectl: Kubectl, name: string, waiting?: (why: string) => void): Promise<void> {
  const until = performance.now() + readyMilliseconds;
  let reported = '';
  for (;;) {
    const pod = JSON.parse(await kubectl.run(['get', 'pod', name, '--output=json'])) as Pod;
    const { isRunning, problem } = podFacts(pod);
    if (isRunning) return;
    const why = problem ? `${problem.reason}: ${problem.message}` : 'starting a pod that mounts the workspace';
    const isOver = problem !== null && (fatalReasons.includes(problem.reason) || pod.status?.phase === 'Failed');
    if (isOver || performance.now() > until) {
      throw new ThawError('ClusterFailed', `the workspace pod failed to start; ${why}`);
    }
    if (why !== reported) waiting?.(why);
    reported = why;
    await delay(pollMilliseconds);
  }
}
