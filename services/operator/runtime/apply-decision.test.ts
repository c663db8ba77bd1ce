import assert from 'node:assert/strict';
import { it } from 'node:test';
import { annotations, type PodRole } from '@thaw/cluster/names.ts';
import { keyOf } from '../adapters/mirror.ts';
import { reconcile } from '../core/reconcile.ts';
import type { Deployment } from '../objects/kubernetes.ts';
import { settingsOf } from '../objects/settings.ts';
import { ApiServer } from '../testing/api-server.ts';
import { someKey } from '../testing/scripted-coordinator.ts';
import { aJob, annotated, someFacts } from '../testing/some-facts.ts';
import { applyDecision } from './apply-decision.ts';
import { makeObjects } from './job-objects.ts';

const pause = '{"stage":0,"epochs":2,"comparedBy":"loss"}';

/** The coordinator and trainer pods after reconciling a trial that Kueue assigns to the pool `spot`. */
async function podsAfterLook(replicas: Partial<Record<PodRole, number>>) {
  const api = new ApiServer();
  await makeObjects(api, aJob(), { settings: settingsOf({ image: 'a', trainerImage: 'b' }, 'n'), key: someKey });
  const objects = new Map(api.all<Deployment>('Deployment').map((one) => [keyOf(one), one]));
  const workloads = { template: async () => ({ spec: { nodeSelector: { pool: 'spot' } } }) };
  const trainerNeeds = { processors: 3, memoryBytes: 1, scratchBytes: 9e9, cacheBytes: 8e9, featureBytes: 0 };
  const facts = someFacts({ job: annotated({ [annotations.pause]: pause }), replicas, says: { trainerNeeds } });
  await applyDecision(facts, reconcile(facts), {
    api,
    deployments: { objects, put: () => undefined },
    workloads,
    settings: async () => settingsOf({ image: 'a', trainerImage: 'b', trainerDiskMax: '2Gi' }, 'n'),
  } as never);
  const [, coordinator, trainer] = api.all<Deployment>('Deployment').map(({ spec }) => spec.template?.spec);
  return {
    pools: [coordinator?.nodeSelector?.pool, trainer?.nodeSelector?.pool],
    overrides: coordinator?.containers[0]?.env?.find(({ name }) => name === 'THAW_JOB_OVERRIDES')?.value,
    processors: trainer?.containers[0]?.resources?.requests?.cpu,
    disk: trainer?.containers[0]?.resources?.requests?.['ephemeral-storage'],
  };
}

it('a Deployment that scales up from zero starts with the latest node selector, resources and settings', async () => {
  const expected = { pools: ['spot', 'spot'], overrides: `{"pause":${pause}}`, processors: 2, disk: '2048Mi' };
  assert.deepEqual(await podsAfterLook({ coordinator: 0, trainer: 0 }), expected);
});

it('the pod template of a running Deployment is not updated, because that would restart the pods', async () => {
  const expected = {
    pools: [undefined, undefined],
    overrides: '',
    processors: aJob().spec.trainers.threads,
    disk: undefined,
  };
  assert.deepEqual(await podsAfterLook({ trainer: 1 }), expected);
});

it('the operator makes no API writes for a job that already has the desired pods', async () => {
  const api = new ApiServer();
  await makeObjects(api, aJob(), { settings: settingsOf({ image: 'a', trainerImage: 'b' }, 'n'), key: someKey });
  api.writes.length = 0;
  await applyDecision(someFacts(), reconcile(someFacts()), { api } as never);
  assert.deepEqual(api.writes, []);
});
