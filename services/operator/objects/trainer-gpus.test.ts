import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { aJob } from '../testing/some-facts.ts';
import type { Settings } from './settings.ts';
import { trainerObjects } from './trainers.ts';
import { workloadOf } from './workload.ts';

const settings = { trainerImage: 'thaw', podUsers: 'thaw' } as Settings;

/** The trainers' pod spec as JSON, which has to be the same in the Deployment and in Kueue's pod set. */
function podSpec(trainers: Partial<JobSpec['trainers']>) {
  const job = aJob({ trainers: { ...aJob().spec.trainers, gpus: 1, ...trainers } });
  const template = trainerObjects(job, settings)[0]?.spec.template;
  const podSet = workloadOf(job, settings, null).spec.podSets.find(({ name }) => name === 'trainer');
  assert.deepEqual(podSet?.template, template);
  return JSON.parse(JSON.stringify(template?.spec));
}

const claims = [{ name: 'gpu' }];
const resourceClaims = [{ name: 'gpu', resourceClaimTemplateName: 'single-gpu' }];
const claimedBy = (name: string) => ({ spec: { resourceClaims, containers: [{ name, resources: { claims } }] } });
const limits = { 'nvidia.com/gpu': 1 };

it('a trainer with a DRA resource claim has no GPU resource limit', () => {
  const spec = podSpec({ template: claimedBy('trainer') });
  const { resources } = spec.containers[0];
  assert.deepEqual([spec.resourceClaims, resources.claims, resources.limits], [resourceClaims, claims, {}]);
});

for (const [what, trainers] of Object.entries({
  'the claim belongs to a sidecar': { template: claimedBy('sidecar') },
  'the job sets it next to a claim': { template: claimedBy('trainer'), resources: { limits } },
  'the claim list is empty': { template: { spec: { containers: [{ name: 'trainer', resources: { claims: [] } }] } } },
})) {
  it(`a trainer keeps its GPU resource limit if ${what}`, () =>
    assert.deepEqual(podSpec(trainers).containers[0].resources.limits, limits));
}

it('only GPU trainers tolerate the taint of GPU nodes', () => {
  const spot = { key: 'spot', operator: 'Exists' } as const;
  const tolerated = (gpus: number) => podSpec({ gpus, tolerations: [spot] }).tolerations.slice(2);
  assert.deepEqual(tolerated(1), [
    { key: 'nvidia.com/gpu', operator: 'Exists', effect: 'NoSchedule' },
    { key: 'sku', operator: 'Equal', value: 'gpu', effect: 'NoSchedule' },
    spot,
  ]);
  assert.deepEqual(tolerated(0), [spot]);
});

it("setting runtimeClassName in the pod template does not remove a trainer's GPU resource limit", () => {
  const spec = podSpec({ template: { spec: { runtimeClassName: 'nvidia' } } });
  assert.deepEqual([spec.runtimeClassName, spec.containers[0].resources.limits], ['nvidia', limits]);
});
