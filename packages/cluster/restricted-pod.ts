// Settings of every pod that Thaw creates: the restricted Pod Security Standard, and node placement.

import { labels } from './names.ts';

/** UID of the user in the container images. */
const user = 65_532;

/** The source of the UIDs that pods run as: Thaw, or the cluster (OpenShift assigns them per namespace). */
export type PodUsers = 'thaw' | 'cluster';

/** Settings of the pod. No token of the API server is mounted. */
export function restrictedPod(users: PodUsers) {
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: {
      runAsNonRoot: true,
      ...(users === 'thaw' && { runAsUser: user, runAsGroup: user, fsGroup: user }),
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
  } as const;
}

/** An API that exists only on clusters that choose the users of pods themselves. */
export const podUsersApi = '/apis/security.openshift.io';

/** Settings of the pod's container. */
export const restrictedContainer = {
  securityContext: {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
  },
  // Puts a failed container's last log lines in its status, so the reason is visible without access to logs.
  terminationMessagePolicy: 'FallbackToLogsOnError',
} as const;

/** The CPU architecture of the images, as Kubernetes names it, unless the installation names another. */
export const defaultArchitecture = 'amd64';

/** The CPU architecture of this machine, as Kubernetes names it. */
export const ownArchitecture: string = process.arch === 'x64' ? 'amd64' : process.arch;

/** Selects nodes with the images' CPU architecture. The scheduler does not know what an image was built for. */
export function architectureSelector(architecture: string): Readonly<Record<string, string>> {
  return { 'kubernetes.io/arch': architecture };
}

const labelCharactersMax = 63;

/** The label of every pod that mounts the claim as a workspace. A claim's name may be longer than a label's value. */
export function workspaceLabel(claim: string): Readonly<Record<string, string>> {
  return { [labels.workspace]: claim.slice(0, labelCharactersMax).replace(/[.-]+$/, '') };
}

/**
 * Prefers the node on which the claim is in use. Most volumes can be mounted on one node at a time, so a pod that mounts
 * a workspace goes there, if there is room.
 */
export function workspaceAffinity(claim: string) {
  const terms = [
    {
      weight: 100,
      podAffinityTerm: { labelSelector: { matchLabels: workspaceLabel(claim) }, topologyKey: 'kubernetes.io/hostname' },
    },
  ];
  return { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: terms } };
}
