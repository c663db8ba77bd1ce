import assert from 'node:assert/strict';
import { it } from 'node:test';
import { annotations } from '@thaw/cluster/names.ts';
import type { KubernetesApi } from '../adapters/kubernetes-api.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import { operatorKey } from '../objects/operator-key.ts';
import { settingsOf } from '../objects/settings.ts';
import { ApiServer } from '../testing/api-server.ts';
import { aJob, startedAt } from '../testing/some-facts.ts';
import { makeObjects, writeCredentials } from './job-objects.ts';

const key = operatorKey(Buffer.alloc(32, 1));
const now = new Date(startedAt);

it("the operator replaces a job's Secret by deleting and recreating it", async () => {
  const done: string[] = [];
  const remove = async (path: string) => void done.push(`removed ${path}`);
  const create = async ({ kind }: KubernetesObject) => done.push(`made ${kind}`) > 0;
  await writeCredentials({ remove, create } as unknown as KubernetesApi, aJob(), { key, now });
  assert.deepEqual(done, ['removed /api/v1/namespaces/team/secrets/digits-0a1b2-credentials', 'made Secret']);
  const keeping = { remove, create: async () => false } as unknown as KubernetesApi;
  await assert.rejects(writeCredentials(keeping, aJob(), { key, now }), /digits-0a1b2-credentials .*finalizer/);
});

it("a job's Deployments are annotated with the fingerprint of the operator's master key", async () => {
  const made: KubernetesObject[] = [];
  const api = { create: async (object: KubernetesObject) => made.push(object) > 0 } as unknown as KubernetesApi;
  await makeObjects(api, aJob(), { settings: settingsOf({ image: 'a', trainerImage: 'b' }, 'thaw-system'), key });
  const marked = made.filter(({ metadata }) => metadata.annotations?.[annotations.key] === key.fingerprint);
  assert.deepEqual(
    marked.map(({ kind }) => kind),
    ['Deployment', 'Deployment', 'Deployment'],
  );
});

it("the operator creates a job's network policies before the job's Deployments", async () => {
  const api = new ApiServer();
  const settings = settingsOf({ image: 'a', trainerImage: 'b', imagePullSecrets: 'registry' }, 'thaw-system');
  await makeObjects(api, aJob(), { settings, key });
  assert.deepEqual(
    api.writes.map((write) => write.replace('create ', '')),
    [
      ...Array(3).fill('NetworkPolicy'),
      ...['PersistentVolumeClaim', 'Service', 'Deployment broker'],
      ...['ConfigMap', 'Service', 'Deployment coordinator', 'Deployment trainer'],
    ],
  );
  const secrets = api.all('Deployment').map((one) => Object(one).spec.template.spec.imagePullSecrets);
  assert.deepEqual(secrets, Array(3).fill([{ name: 'registry' }]));
});

it("a broker's existing PVC is kept when the settings change, because its storage class is immutable", async () => {
  const api = new ApiServer();
  const images = { image: 'a', trainerImage: 'b' };
  await makeObjects(api, aJob(), { settings: settingsOf({ ...images, brokerSize: '1Gi' }, 'n'), key });
  const claims = api.all('PersistentVolumeClaim');
  await makeObjects(api, aJob(), { settings: settingsOf({ ...images, brokerStorageClass: 'blocks' }, 'n'), key });
  assert.deepEqual(api.all('PersistentVolumeClaim'), claims);
});
