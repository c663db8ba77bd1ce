// Reads the operator's settings anew for each job that begins, so that a change of the ConfigMap takes effect without
// restarting the operator.

import { managerName } from '@thaw/common/cluster/names.ts';
import { podUsersApi } from '@thaw/common/cluster/restricted-pod.ts';
import { type Settings, type SettingsData, settingsOf } from '../objects/settings.ts';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { pathOf } from './resource-paths.ts';

export interface SettingsPlace {
  /** The operator's own namespace. */
  readonly namespace: string;
  /** Settings from the operator's environment, which take precedence over the ConfigMap. */
  readonly given: SettingsData;
}

/** Reads the settings. Throws SetupMissing for a value that cannot be used, and ApiRefusal. */
export async function readSettings(api: KubernetesApi, { namespace, given }: SettingsPlace): Promise<Settings> {
  const { data = {} } = await api
    .get<{ readonly data?: SettingsData }>(pathOf('ConfigMap', namespace, managerName))
    .catch((thrown: unknown): { readonly data?: SettingsData } => {
      if (thrown instanceof ApiRefusal && thrown.status === 404) return {};
      throw thrown;
    });
  const found = data.podUsers || ((await hasApi(api, podUsersApi)) ? 'cluster' : 'thaw');
  const said = Object.entries(given).filter(([, value]) => value);
  return settingsOf({ ...data, podUsers: found, ...Object.fromEntries(said) }, namespace);
}

/**
 * Whether the cluster has an API group. A failure is no answer: pods that are made on a wrong guess are never admitted,
 * whereas a job whose settings cannot be read is tried again. A cluster that forbids the question counts as one without.
 */
function hasApi(api: KubernetesApi, path: string): Promise<boolean> {
  return api.get(path).then(
    () => true,
    (thrown: unknown) => {
      if (thrown instanceof ApiRefusal && (thrown.status === 404 || thrown.status === 403)) return false;
      throw thrown;
    },
  );
}
