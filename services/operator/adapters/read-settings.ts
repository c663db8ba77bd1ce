// Reads the operator's settings anew for each job that begins, so that a change of the ConfigMap takes effect without
// restarting the operator.

import { managerName } from '@thaw/common/cluster/names.ts';
import { podUsersApi } from '@thaw/common/cluster/restricted-pod.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Settings, type SettingsData, settingsOf } from '../objects/settings.ts';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { pathOf } from './resource-paths.ts';

export interface SettingsPlace {
  /** The operator's own namespace. */
  readonly namespace: string;
  /** Settings from the operator's environment, which take precedence over the ConfigMap. */
  readonly given: SettingsData;
}

/** Reads the settings. Throws SetupMissing for a value that cannot be used or found out, and ApiRefusal. */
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
 * Whether the cluster has an API group. Only "not found" means that it has not: pods that are made on a wrong guess are
 * never admitted, whereas a job whose settings cannot be read is tried again.
 */
function hasApi(api: KubernetesApi, path: string): Promise<boolean> {
  return api.get(path).then(
    () => true,
    (thrown: unknown) => {
      if (thrown instanceof ApiRefusal && thrown.status === 404) return false;
      throw thrown instanceof ApiRefusal && thrown.status === 403 ? notAllowed(thrown) : thrown;
    },
  );
}

/** Every authenticated user may ask for API groups, unless the cluster has taken that right away. */
function notAllowed(cause: ApiRefusal): ThawError {
  const found = `cannot find out whether this cluster chooses the users of pods (${cause.message})`;
  const expected = `the right to ask, or podUsers in the ConfigMap ${managerName}: cluster on OpenShift, else thaw`;
  return new ThawError('SetupMissing', `${found}; expected ${expected}`, { cause });
}
