// Reads the operator's settings for each new job, so that ConfigMap changes take effect without a restart.

import { managerName } from '@thaw/cluster/names.ts';
import { podUsersApi } from '@thaw/cluster/restricted-pod.ts';
import { type Settings, type SettingsData, settingsOf } from '../objects/settings.ts';
import { type KubernetesApi, unlessMissing } from './kubernetes-api.ts';
import { pathOf } from './resource-paths.ts';

export interface SettingsSource {
  /** The operator's own namespace. */
  readonly namespace: string;
  /** Settings from the operator's environment, which take precedence over the ConfigMap. */
  readonly given: SettingsData;
}

/** Reads the settings. Throws SettingInvalid for an invalid value, and ApiRefusal. */
export async function readSettings(api: KubernetesApi, { namespace, given }: SettingsSource): Promise<Settings> {
  const path = pathOf('ConfigMap', namespace, managerName);
  const { data = {} } = (await unlessMissing(api.get<{ readonly data?: SettingsData }>(path))) ?? {};
  const found = data.podUsers || ((await hasApi(api, podUsersApi)) ? 'cluster' : 'thaw');
  const overrides = Object.entries(given).filter(([, value]) => value);
  return settingsOf({ ...data, podUsers: found, ...Object.fromEntries(overrides) }, namespace);
}

/**
 * Whether the cluster has an API group; 403 counts as no. Other errors are thrown so that the job is retried, because
 * pods created on a wrong guess would never be admitted.
 */
async function hasApi(api: KubernetesApi, path: string): Promise<boolean> {
  return (await unlessMissing(api.get(path), [403, 404])) !== null;
}
