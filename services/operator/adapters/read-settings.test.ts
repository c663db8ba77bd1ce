import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { readSettings } from './read-settings.ts';

const place = { namespace: 'thaw-system', given: {} };

/** An API server with nothing but this ConfigMap. */
function apiWith(data: () => Record<string, string> | null): KubernetesApi {
  const get = async (path: string): Promise<unknown> => {
    const held = path === '/api/v1/namespaces/thaw-system/configmaps/thaw-operator' ? data() : null;
    if (held === null) throw new ApiRefusal(404, 'NotFound', `${path} not found`);
    return { data: held };
  };
  return { get } as Partial<KubernetesApi> as KubernetesApi;
}

test('a ConfigMap change applies to the next job without an operator restart', async () => {
  const data = { image: 'thaw:1', trainerImage: 'thaw-trainer:1', storageClass: '' };
  const api = apiWith(() => data);
  const first = await readSettings(api, place);
  assert.deepEqual(first, {
    image: 'thaw:1',
    trainerImage: 'thaw-trainer:1',
    imagePullSecrets: [],
    namespace: 'thaw-system',
    storageClass: null,
    workspaceSize: '200Gi',
    brokerSize: '4Gi',
    brokerStorageClass: null,
    trainerDiskBytesMax: null,
    workspaceAccess: 'ReadWriteOnce',
    podUsers: 'thaw',
  });
  Object.assign(data, { trainerImage: 'thaw-trainer:cuda', workspaceAccess: 'ReadWriteMany' });
  const next = await readSettings(api, place);
  assert.deepEqual([next.trainerImage, next.workspaceAccess], ['thaw-trainer:cuda', 'ReadWriteMany']);
});

test("the operator's environment variables are sufficient without a ConfigMap", async () => {
  const given = { image: 'ours:1', trainerImage: 'ours-trainer:1', storageClass: '' };
  const api = apiWith(() => null);
  assert.equal((await readSettings(api, { ...place, given })).image, 'ours:1');
});

test('on OpenShift the cluster assigns the user IDs of pods, unless the ConfigMap sets podUsers', async () => {
  const usersWith = async (data: Record<string, string>) => {
    const get = async (path: string): Promise<unknown> =>
      path === '/apis/security.openshift.io'
        ? { kind: 'APIGroup' }
        : { data: { image: 'a', trainerImage: 'b', ...data } };
    return (await readSettings({ get } as Partial<KubernetesApi> as KubernetesApi, place)).podUsers;
  };
  assert.deepEqual([await usersWith({}), await usersWith({ podUsers: 'thaw' })], ['cluster', 'thaw']);
});

/** An API server with this ConfigMap data that fails requests for the OpenShift API. */
function failingWith(failure: Error, data: Record<string, string> = {}): KubernetesApi {
  const get = async (path: string): Promise<unknown> => {
    if (path === '/apis/security.openshift.io') throw failure;
    return { data: { image: 'a', trainerImage: 'b', ...data } };
  };
  return { get } as Partial<KubernetesApi> as KubernetesApi;
}

test('reading the operator settings fails if the API request that detects OpenShift fails', async () => {
  for (const failure of [
    new ApiRefusal(503, 'ServiceUnavailable', 'the server is currently unable to handle the request'),
    new ApiRefusal(429, 'TooManyRequests', 'try again later'),
    new Error('socket hang up'),
  ]) {
    await assert.rejects(readSettings(failingWith(failure), place), (thrown) => thrown === failure);
  }
});

test('a cluster that forbids access to the OpenShift API is treated as plain Kubernetes', async () => {
  const forbidden = new ApiRefusal(403, 'Forbidden', 'forbidden');
  assert.equal((await readSettings(failingWith(forbidden), place)).podUsers, 'thaw');
  assert.equal((await readSettings(failingWith(forbidden, { podUsers: 'cluster' }), place)).podUsers, 'cluster');
});

test("an invalid value in the operator's ConfigMap causes an error that names the setting", async () => {
  const data = { image: 'thaw:1', trainerImage: 'thaw-trainer:1', workspaceAccess: 'Everybody' };
  await assert.rejects(
    readSettings(
      apiWith(() => data),
      place,
    ),
    {
      code: 'SettingInvalid',
      message: /^ConfigMap thaw-operator in thaw-system: workspaceAccess: found "Everybody"; expected ReadWriteOnce or/,
    },
  );
});

test("an empty environment variable does not override a setting in the operator's ConfigMap", async () => {
  const api = apiWith(() => ({ image: 'thaw:1', trainerImage: 'thaw-trainer:1', storageClass: 'fast' }));
  const settings = await readSettings(api, {
    ...place,
    given: { image: 'ours:1', trainerImage: undefined, storageClass: '' },
  });
  assert.deepEqual(
    [settings.image, settings.trainerImage, settings.storageClass],
    ['ours:1', 'thaw-trainer:1', 'fast'],
  );
});

test('the operator treats an unreadable ConfigMap as an error, not as empty settings', async () => {
  const api = apiWith(() => {
    throw new ApiRefusal(403, 'Forbidden', 'forbidden');
  });
  await assert.rejects(readSettings(api, { ...place, given: { image: 'a', trainerImage: 'b' } }), { status: 403 });
});
