// Reads the operator's key from the only Secret that it may read, and makes that Secret where there is none.

import { randomBytes } from 'node:crypto';
import { labels, operatorKeyName } from '@thaw/common/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Secret } from '../objects/credentials.ts';
import { keyBytes, type OperatorKey, operatorKey } from '../objects/operator-key.ts';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { pathOf } from './resource-paths.ts';

/** Throws SetupMissing. */
export async function readKey(api: KubernetesApi, namespace: string): Promise<OperatorKey> {
  const place = `Secret ${operatorKeyName} in ${namespace}`;
  const { data } = await heldOrMade(api, namespace).catch((thrown: unknown) => {
    if (!(thrown instanceof ApiRefusal)) throw thrown;
    const expected = 'expected the Role thaw-operator of this version, which `thaw k8s install` and the chart bring';
    const remedy = thrown.status === 403 && !/quota/.test(thrown.message) ? `; ${expected}` : '';
    throw new ThawError('SetupMissing', `${place}: ${thrown.message}${remedy}`, { cause: thrown });
  });
  const secret = Buffer.from(data?.key ?? '', 'base64');
  if (secret.length >= keyBytes) return operatorKey(secret);
  const expected = `expected ${keyBytes} or more; delete the Secret, and the operator makes another`;
  throw new ThawError('SetupMissing', `${place}: key: found ${secret.length} bytes; ${expected}`);
}

async function heldOrMade(api: KubernetesApi, namespace: string): Promise<Secret> {
  const read = (): Promise<Secret> => api.get(pathOf('Secret', namespace, operatorKeyName));
  return read().catch(async (thrown: unknown) => {
    if (!(thrown instanceof ApiRefusal && thrown.status === 404)) throw thrown;
    const made: Secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: operatorKeyName, namespace, labels: { [labels.partOf]: 'thaw' } },
      data: { key: randomBytes(keyBytes).toString('base64') },
    };
    // Of two operators that start together, both take the key of the first.
    return (await api.create(made)) ? made : read();
  });
}
