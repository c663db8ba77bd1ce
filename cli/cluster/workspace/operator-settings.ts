// Reads the operator's installation settings from its ConfigMap: container images and workspace defaults.

import { managerName } from '@thaw/cluster/names.ts';
import { type PodUsers, podUsersApi } from '@thaw/cluster/restricted-pod.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Settings, type SettingsData, settingsOf } from '@thaw/operator/objects/settings.ts';
import type { Kubectl } from '../kubectl.ts';

const operatorNamespace = 'thaw-system';

export interface Installation extends Settings {
  /**
   * CPU architecture of the images, which may differ from this machine's. Null if the ConfigMap has none or is
   * unreadable.
   */
  readonly architecture: string | null;
}

/**
 * Reads the settings. The ConfigMap is optional if `image` is given; otherwise this throws SetupMissing if it is
 * missing or unreadable. Also throws the errors of podUsers().
 */
export async function readSettings(kubectl: Kubectl, image?: string): Promise<Installation> {
  const get = ['get', 'configmap', managerName, '--output=json'];
  // Prefer an operator in the same namespace, because that namespace can pull its images.
  const inSameNamespace = await kubectl.run(get).catch(() => null);
  const text =
    inSameNamespace ??
    (await kubectl.run([...get, `--namespace=${operatorNamespace}`]).catch(async (cause: Error) => {
      const elsewhere = await settingsElsewhere(kubectl);
      if (elsewhere !== null) return elsewhere;
      if (image !== undefined) return '{}';
      const found = `found no ConfigMap ${managerName} in ${operatorNamespace}, which names Thaw's image (${cause.message})`;
      throw new ThawError('SetupMissing', `${found}; install the operator, or pass --image IMAGE`, { cause });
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

/**
 * Returns the settings of an operator in another namespace if there is exactly one and it is readable, otherwise null.
 */
async function settingsElsewhere(kubectl: Kubectl): Promise<string | null> {
  const named = ['--all-namespaces', `--field-selector=metadata.name=${managerName}`, '--output=json'];
  const found = await kubectl.run(['get', 'configmaps', ...named]).catch(() => '{}');
  const { items = [] } = JSON.parse(found) as { readonly items?: readonly object[] };
  return items.length === 1 ? JSON.stringify(items[0]) : null;
}

/**
 * Detects, like the operator, whether Thaw or the cluster (OpenShift) assigns pod user IDs. A Forbidden response counts
 * as not OpenShift. Other failures are thrown, because a wrong guess would fail pod admission.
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
