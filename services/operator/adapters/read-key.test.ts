import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Secret } from '../objects/credentials.ts';
import { ApiServer } from '../testing/api-server.ts';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { readMasterKey } from './read-key.ts';

function aServer(first?: Pick<Secret, 'data'>): KubernetesApi {
  let held = first;
  return {
    get: async () => held ?? Promise.reject(new ApiRefusal(404, 'NotFound', 'not found')),
    async create(secret: Secret) {
      held ??= secret;
      return held === secret;
    },
  } as unknown as KubernetesApi;
}

it('all operators in one namespace share one master key, even if they start concurrently', async () => {
  const api = aServer();
  const keys = [
    ...(await Promise.all([readMasterKey(api, 'a'), readMasterKey(api, 'a')])),
    await readMasterKey(api, 'a'),
  ];
  assert.equal(new Set(keys.map(({ fingerprint }) => fingerprint)).size, 1);
  assert.notEqual((await readMasterKey(aServer(), 'b')).fingerprint, keys[0]?.fingerprint);
});

it('the error for a too short or inaccessible master key Secret explains the fix', async () => {
  await assert.rejects(readMasterKey(aServer({ data: { key: 'YWJj' } }), 'a'), {
    code: 'SettingInvalid',
    message: /3 bytes.* 32; delete/,
  });
  const closed = {
    get: () => Promise.reject(new ApiRefusal(403, 'Forbidden', 'forbidden')),
  } as unknown as KubernetesApi;
  await assert.rejects(readMasterKey(closed, 'a'), /thaw-operator-key in a: forbidden; .*Role thaw-operator/);
});

it('the master key is created as the 32-byte Secret thaw-operator-key', async () => {
  const api = new ApiServer();
  await readMasterKey(api, 'a');
  const [{ metadata, data }] = api.all<Secret>('Secret') as [Secret];
  assert.deepEqual(
    [metadata.namespace, metadata.name, Buffer.from(data?.key ?? '', 'base64').length],
    ['a', 'thaw-operator-key', 32],
  );
  assert.equal(api.reads.length, 1);
});

it('a quota or server error on the master key Secret is not reported as a missing RBAC permission', async () => {
  const lost = new Error('socket hang up');
  for (const [thrown, expected] of [
    [new ApiRefusal(403, 'Forbidden', 'exceeded quota'), { code: 'SetupMissing', message: /in a: exceeded quota$/ }],
    [new ApiRefusal(500, 'InternalError', 'etcd is away'), { code: 'SetupMissing', message: /in a: etcd is away$/ }],
    [lost, lost],
  ] as const) {
    const api = new ApiServer();
    api.refuses = () => thrown;
    await assert.rejects(readMasterKey(api, 'a'), expected);
    assert.deepEqual(api.writes, []);
  }
});
