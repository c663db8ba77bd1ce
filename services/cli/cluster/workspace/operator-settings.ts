// Reads from the operator's ConfigMap what it was installed with: its image, and how it makes workspaces.

import { managerName } from '@thaw/common/cluster/names.ts';
import { type PodUsers, podUsersApi } from '@thaw/common/cluster/restricted-pod.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Settings, type SettingsData, settingsOf } from '@thaw/operator/objects/settings.ts';
import type { Kubectl } from '../kubectl.ts';

const operatorNamespace = 'thaw-system';

export interface Installation extends Settings {
  /**
   * The processor that the images were built for, which need not be that of this machine; null where the ConfigMap
   * names none, or could not be read.
   */
  readonly architecture: string | null;
}

/**
 * Reads the settings. `image`: where the user names one, nothing else has to be known. Throws SetupMissing where there
 * is no operator, or its settings may not be read, and what podUsers() throws.
 */
export async function readSettings(kubectl: Kubectl, image?: string): Promise<Installation> {
  const get = ['get', 'configmap', managerName, '--output=json'];
  // An operator of the namespace's own comes first: its images are those that the namespace can pull.
  const own = await kubectl.run(get).catch(() => null);
  const text =
    own ??
    (await kubectl.run([...get, `--namespace=${operatorNamespace}`]).catch(async (cause: Error) => {
      const elsewhere = await settingsElsewhere(kubectl);
      if (elsewhere !== null) return elsewhere;
      if (image !== undefined) return '{}';
      const found = `found no ConfigMap ${managerName} in ${operatorNamespace}, which names Thaw's image (${cause.message})`;
      throw new ThawError('SetupMissing', `${found}; expected one, or --image IMAGE`, { cause });
    }));
  const { data = {}, metadata } = JSON.parse(text) as {
    readonly data?: SettingsData;
    readonly metadata?: { readonly namespace: string };
  };
  const named = image ?? data.image;
  const settings = {
    ...data,
    podUsers: data.podUsers || (await podUsers(kubectl)),
    image: named,
    trainerImage: data.trainerImage || named,
  };
  const architecture = data.architecture || null;
  return { ...settingsOf(settings, metadata?.namespace ?? operatorNamespace), architecture };
}

/** Settings of the only operator in another namespace, where its users may read them; else null. */
async function settingsElsewhere(kubectl: Kubectl): Promise<string | null> {
  const named = ['--all-namespaces', `--field-selector=metadata.name=${managerName}`, '--output=json'];
  const found = await kubectl.run(['get', 'configmaps', ...named]).catch(() => '{}');
  const { items = [] } = JSON.parse(found) as { readonly items?: readonly object[] };
  return items.length === 1 ? JSON.stringify(items[0]) : null;
}

/**
 * Whether Thaw or the cluster chooses the users of pods, found out as the operator does it: a cluster that forbids the
 * question counts as no OpenShift. Throws every other failure, since a pod that is made on a wrong guess is not admitted.
 */
export function podUsers(kubectl: Kubectl): Promise<PodUsers> {
  return kubectl.run(['get', '--raw', podUsersApi]).then(
    () => 'cluster',
    (error: ThawError) => {
      if (error.data.reason === 'NotFound' || error.data.reason === 'Forbidden') return 'thaw';
      throw error;
    },
  );
}
