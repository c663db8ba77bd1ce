// The operator's settings, from the ConfigMap `thaw-operator` in its namespace. The CLI reads the same ConfigMap.

import type { PodUsers } from '@thaw/cluster/restricted-pod.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { bytesInQuantity } from './job-container.ts';

export interface Settings {
  /** Image of coordinators and brokers. */
  readonly image: string;
  readonly trainerImage: string;
  /** Names of Secrets with which the pods of jobs pull these images. */
  readonly imagePullSecrets: readonly string[];
  /** Namespace of the operator, whose pods may connect to coordinators. */
  readonly namespace: string;
  /** Storage class of the default workspace, or null for the cluster's default. */
  readonly storageClass: string | null;
  readonly workspaceSize: string;
  readonly workspaceAccess: 'ReadWriteOnce' | 'ReadWriteMany';
  /** Size of each broker's volume, which holds a job's state (some kilobytes) and its events. */
  readonly brokerSize: string;
  /** Storage class of each broker's volume, or null for that of the workspace. */
  readonly brokerStorageClass: string | null;
  /** Cap on a trainer's estimated disk request, for nodes with small disks. Null for none. */
  readonly trainerDiskBytesMax: number | null;
  /** Whether Thaw or the cluster chooses the user and group IDs of pods. */
  readonly podUsers: PodUsers;
}

export type SettingsData = Readonly<Record<string, string | undefined>>;

/** Checks the data of the ConfigMap. Throws SettingInvalid. */
export function settingsOf(data: SettingsData, namespace: string): Settings {
  const refused = (key: string, expected: string): ThawError =>
    new ThawError(
      'SettingInvalid',
      `ConfigMap thaw-operator in ${namespace}: ${key}: found "${data[key] ?? ''}"; expected ${expected}`,
    );
  const { image, trainerImage, storageClass, workspaceSize, workspaceAccess: access = '' } = data;
  if (!image) throw refused('image', 'the container image for coordinators and brokers');
  if (!trainerImage) throw refused('trainerImage', 'the container image for trainers');
  if (access !== '' && access !== 'ReadWriteOnce' && access !== 'ReadWriteMany') {
    throw refused('workspaceAccess', 'ReadWriteOnce or ReadWriteMany');
  }
  const { podUsers = '' } = data;
  if (podUsers !== '' && podUsers !== 'thaw' && podUsers !== 'cluster') throw refused('podUsers', 'thaw or cluster');
  const trainerDiskBytesMax = bytesInQuantity(data.trainerDiskMax) ?? null;
  if (data.trainerDiskMax && !trainerDiskBytesMax) throw refused('trainerDiskMax', 'a size such as 8Gi');
  return {
    image,
    trainerImage,
    imagePullSecrets: (data.imagePullSecrets ?? '').split(',').flatMap((name) => name.trim() || []),
    namespace,
    storageClass: storageClass || null,
    workspaceSize: workspaceSize || '200Gi',
    workspaceAccess: access || 'ReadWriteOnce',
    // GKE's Hyperdisk refuses a smaller volume.
    brokerSize: data.brokerSize || '4Gi',
    brokerStorageClass: data.brokerStorageClass || null,
    trainerDiskBytesMax,
    podUsers: podUsers || 'thaw',
  };
}
