import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Secret } from '../objects/credentials.ts';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { readKey } from './read-key.ts';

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

it('operators that start together, and those after them, have one key, and other namespaces another', async () => {
  const api = aServer();
  const keys = [...(await Promise.all([readKey(api, 'a'), readKey(api, 'a')])), await readKey(api, 'a')];
  assert.equal(new Set(keys.map(({ fingerprint }) => fingerprint)).size, 1);
  assert.notEqual((await readKey(aServer(), 'b')).fingerprint, keys[0]?.fingerprint);
});

it('a short key and a missing right are refused with the remedy', async () => {
  await assert.rejects(readKey(aServer({ data: { key: 'YWJj' } }), 'a'), /found 3 bytes; expected 32 or more; delete/);
  const closed = {
    get: () => Promise.reject(new ApiRefusal(403, 'Forbidden', 'forbidden')),
  } as unknown as KubernetesApi;
  await assert.rejects(readKey(closed, 'a'), /thaw-operator-key in a: forbidden; expected the Role thaw-operator/);
});
