import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { aJob } from '../testing/some-facts.ts';
import type { Deployment, Quantities } from './kubernetes.ts';
import { overlaid } from './overlay.ts';
import type { Settings } from './settings.ts';
import { resizedTemplate, trainerSize } from './trainer-size.ts';
import { trainerObjects } from './trainers.ts';

const gibibyte = 2 ** 30;
const needs = { processors: 4, memoryBytes: 6 * gibibyte, featureBytes: gibibyte, scratchBytes: 3 * gibibyte };

function jobWith(trainers: Partial<JobSpec['trainers']>) {
  return aJob({ trainers: { ...aJob().spec.trainers, ...trainers } });
}

describe('a trainer requests', () => {
  const all = { cpu: 4, memory: '6272Mi', 'ephemeral-storage': '3072Mi' };
  const cases: readonly [what: string, resources: JobSpec['trainers']['resources'], expected: Quantities][] = [
    ['its estimated CPU, memory and disk', undefined, all],
    ["the user's memory value instead of the estimate", { requests: { memory: '9Gi' } }, { ...all, memory: '9Gi' }],
    [
      'no memory explicitly if the user sets only a memory limit',
      { limits: { memory: '9Gi' } },
      without(all, 'memory'),
    ],
  ];
  for (const [what, resources, expected] of cases) {
    it(what, () => {
      const size = trainerSize(jobWith({ ...(resources && { resources }) }), needs);
      assert.deepEqual({ ...size.resources.requests, ...resources?.requests }, expected);
    });
  }

  it('its estimated memory rounded up to whole mebibytes', () => {
    const size = trainerSize(jobWith({ resources: { requests: { cpu: 1 } } }), { ...needs, memoryBytes: 2 ** 20 + 1 });
    assert.deepEqual(size.resources, { requests: { memory: '130Mi', 'ephemeral-storage': '3072Mi' } });
  });

  it('one GPU, or the GPU slice that the user names', () => {
    const asked = (limits?: Quantities) =>
      trainerSize(jobWith({ gpus: 1, ...(limits && { resources: { limits } }) }), needs).resources.limits;
    assert.deepEqual(asked(), { 'nvidia.com/gpu': 1 });
    assert.deepEqual(asked({ memory: '9Gi' }), { 'nvidia.com/gpu': 1 });
    assert.deepEqual(asked({ 'nvidia.com/gpu': 1 }), { 'nvidia.com/gpu': 1 });
    for (const name of ['nvidia.com/mig-1g.10gb', 'nvidia.com/gpu.shared', 'nvidia.com/a100'])
      assert.equal(asked({ [name]: 1 }), undefined);
    for (const adapter of ['hostdev', 'sriov-legacy', 'rdma_shared_device_a', 'mlnxnics', 'ib0', 'roce_gdr'])
      assert.deepEqual(asked({ [`nvidia.com/${adapter}`]: 1 }), { 'nvidia.com/gpu': 1 }, adapter);
  });
});

describe("a trainer's cache budgets", () => {
  const fill = (resources: JobSpec['trainers']['resources']) =>
    trainerSize(jobWith({ ...(resources && { resources }) }), needs).environment;

  it("are derived from the pod's memory and disk limits if the pod has limits", () => {
    assert.deepEqual(fill(undefined), { THAW_FEATURE_BYTES: String(gibibyte) });
    const limits = { memory: '40Gi', 'ephemeral-storage': '8Gi' };
    assert.deepEqual(fill({ limits }), {
      THAW_FEATURE_BYTES: String(10 * gibibyte),
      THAW_DISK_BYTES: String(4 * gibibyte),
    });
  });

  it("default to a quarter of the pod's memory request and half of the pod's disk request", () => {
    const job = jobWith({ resources: { requests: { memory: 1003, 'ephemeral-storage': 2001 } } });
    assert.deepEqual(trainerSize(job, null).environment, { THAW_FEATURE_BYTES: '250', THAW_DISK_BYTES: '1000' });
  });

  it('leave enough of the memory limit for training', () => {
    assert.deepEqual(fill({ limits: { memory: '5.5Gi' } }), { THAW_FEATURE_BYTES: String(384 * 2 ** 20) });
    assert.deepEqual(fill({ limits: { memory: '4Gi' } }), { THAW_FEATURE_BYTES: '0' });
  });
});

describe("a trainer Deployment resized to the coordinator's estimate", () => {
  const settings = { trainerImage: 'thaw', workspaceAccess: 'ReadWriteOnce', podUsers: 'thaw' } as Settings;
  const resized = (trainers: Partial<JobSpec['trainers']>) => {
    const job = jobWith(trainers);
    const [made] = trainerObjects(job, settings);
    // As the API server returns it, with numbers as strings.
    const held = JSON.parse(JSON.stringify(made).replace('"cpu":1', '"cpu":"1"')) as Deployment;
    const { template } = overlaid(held.spec, { template: resizedTemplate(held, job, needs) }) as Deployment['spec'];
    const [container] = template?.spec.containers ?? [];
    const features = container?.env?.find(({ name }) => name === 'THAW_FEATURE_BYTES')?.value;
    return { requests: container?.resources?.requests, features };
  };

  it('requests the estimated CPU, memory and disk', () => {
    const requests = { cpu: 2, memory: '6272Mi', 'ephemeral-storage': '3072Mi' };
    assert.deepEqual(resized({}), { requests, features: String(gibibyte) });
  });

  it('keeps the memory request and cache size that the user set in the pod template', () => {
    const own = {
      name: 'trainer',
      resources: { requests: { memory: '1Gi' } },
      env: [{ name: 'THAW_FEATURE_BYTES', value: '7' }],
    };
    const { requests, features } = resized({ template: { spec: { containers: [own] } } });
    assert.deepEqual([requests?.memory, features, requests?.cpu], ['1Gi', '7', 2]);
  });
});

function without(quantities: Quantities, name: string): Quantities {
  return Object.fromEntries(Object.entries(quantities).filter(([one]) => one !== name));
}

it('a GPU trainer requests the estimated cores, unless the job sets a CPU request or limit', () => {
  const limited = { limits: { cpu: 2 } };
  const requested = (trainers: Partial<JobSpec['trainers']>) => {
    const job = jobWith({ gpus: 1, ...trainers });
    const [made] = trainerObjects(job, { trainerImage: 'thaw', podUsers: 'thaw' } as Settings) as [Deployment];
    const resized = overlaid(made.spec.template, resizedTemplate(made, job, needs)) as Deployment['spec']['template'];
    const [container] = resized?.spec.containers ?? [];
    assert.ok(container?.env?.some(({ name }) => name === 'UV_THREADPOOL_SIZE'));
    return container?.resources?.requests?.cpu;
  };
  const template = { spec: { containers: [{ name: 'trainer', resources: limited }] } };
  const jobs = [{}, { resources: { requests: { cpu: 24 } } }, { resources: limited }, { template }];
  assert.deepEqual(jobs.map(requested), [2, 24, undefined, 1]);
});
