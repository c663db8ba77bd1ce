// Reads the operator's master key from the only Secret that it may read, creating the Secret if necessary.

import { randomBytes } from 'node:crypto';
import { labels, operatorKeyName } from '@thaw/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Secret } from '../objects/credentials.ts';
import { keyBytes, type OperatorKey, operatorKey } from '../objects/operator-key.ts';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { pathOf } from './resource-paths.ts';

/** Throws SetupMissing if the Secret cannot be read or created, and SettingInvalid if its key is too short. */
export async function readMasterKey(api: KubernetesApi, namespace: string): Promise<OperatorKey> {
  const location = `Secret ${operatorKeyName} in ${namespace}`;
  const { data } = await getOrCreate(api, namespace).catch((thrown: unknown) => {
    if (!(thrown instanceof ApiRefusal)) throw thrown;
    const expected = "expected this version's Role thaw-operator; install it with `thaw k8s install` or the Helm chart";
    const remedy = thrown.status === 403 && !/quota/.test(thrown.message) ? `; ${expected}` : '';
    throw new ThawError('SetupMissing', `${location}: ${thrown.message}${remedy}`, { cause: thrown });
  });
  const secret = Buffer.from(data?.key ?? '', 'base64');
  if (secret.length >= keyBytes) return operatorKey(secret);
  const expected = `expected at least ${keyBytes}; delete the Secret, and the operator creates a new one`;
  throw new ThawError('SettingInvalid', `${location}: key: found ${secret.length} bytes; ${expected}`);
}

async function getOrCreate(api: KubernetesApi, namespace: string): Promise<Secret> {
  const read = (): Promise<Secret> => api.get(pathOf('Secret', namespace, operatorKeyName));
  return read().catch(async (thrown: unknown) => {
    if (!(thrown instanceof ApiRefusal && thrown.status === 404)) throw thrown;
    const created: Secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: operatorKeyName, namespace, labels: { [labels.partOf]: 'thaw' } },
      data: { key: randomBytes(keyBytes).toString('base64') },
    };
    // If two operators start together, both use the key that was created first.
    return (await api.create(created)) ? created : read();
  });
}
