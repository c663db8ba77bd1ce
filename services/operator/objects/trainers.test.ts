import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aJob } from '../testing/some-facts.ts';
import type { Settings } from './settings.ts';
import { trainerObjects } from './trainers.ts';

interface Pod {
  readonly affinity?: unknown;
  readonly containers: readonly { readonly volumeMounts: readonly { readonly name: string }[] }[];
}

/** Where a trainer sees shared features, and whether it is to run beside its coordinator. */
function sharing(shared: string, workspaceAccess: Settings['workspaceAccess'] = 'ReadWriteOnce', pvc?: string) {
  const job = aJob({ ...(pvc && { workspace: { pvc } }), trainers: { ...aJob().spec.trainers, cache: { shared } } });
  const [pods] = trainerObjects(job, { trainerImage: 'thaw', workspaceAccess } as Settings);
  const { spec } = (pods as unknown as { readonly spec: { readonly template: { readonly spec: Pod } } }).spec.template;
  const mount = spec.containers[0]?.volumeMounts.find(({ name }) => name === 'features') ?? null;
  return { mount, isBeside: JSON.stringify(spec.affinity).includes('thaw.dev/workspace') };
}

it('trainers mount the shared feature cache folder, but not the rest of the workspace volume', () => {
  const mount = { name: 'features', mountPath: '/workspace/cache/team', subPath: 'cache/team' };
  assert.deepEqual(sharing('file:./cache/team/'), { mount, isBeside: true });
  assert.deepEqual(sharing('file:cache/team', 'ReadWriteMany'), { mount, isBeside: false });
  assert.deepEqual(sharing('file:cache/team', 'ReadWriteOnce', 'own'), { mount, isBeside: false });
});

it('a shared cache folder whose name starts with two dots is mounted like any other workspace subfolder', () => {
  assert.deepEqual(sharing('file:..data').mount, {
    name: 'features',
    mountPath: '/workspace/..data',
    subPath: '..data',
  });
});

it('trainers mount no shared cache volume unless the cache is a subfolder of the workspace', () => {
  for (const shared of [
    'file:.',
    'file:a/..',
    'file:..',
    'file:../other',
    'file:/mnt/features',
    'file:/',
    's3://videos/features',
  ]) {
    assert.deepEqual(sharing(shared), { mount: null, isBeside: false }, shared);
  }
});

it("a trainer is told its pod's termination grace period through an environment variable", () => {
  const told = (template: Record<string, unknown>) => {
    const [pods] = trainerObjects(aJob({ trainers: { ...aJob().spec.trainers, template } }), {} as Settings);
    return pods?.spec.template?.spec.containers[0]?.env?.find(({ name }) => name === 'THAW_GRACE_SECONDS')?.value;
  };
  assert.deepEqual([told({}), told({ spec: { terminationGracePeriodSeconds: 300 } })], ['30', '300']);
  const given = [0, -1, 1.5].map((seconds) => told({ spec: { terminationGracePeriodSeconds: seconds } }));
  assert.deepEqual(given, ['0', '30', '30']);
});

it('a trainer is configured with its coordinator, certificates and cache, and is named after its pod', () => {
  const [pods] = trainerObjects(aJob(), { trainerImage: 'thaw-trainer' } as Settings);
  const { image, command, env, readinessProbe } = Object(pods?.spec.template?.spec.containers[0]);
  assert.deepEqual(
    [image, command, readinessProbe.httpGet],
    ['thaw-trainer', ['thaw-trainer'], { path: '/ready', port: 9464 }],
  );
  for (const [name, value] of Object.entries({
    THAW_REPLACED: '1',
    THAW_COORDINATOR: 'digits-0a1b2-coordinator.team.svc:7000',
    THAW_CERTS: '/certs',
    THAW_CACHE: '/cache',
    THAW_TRAINER_LISTEN: '[::]:7002',
    THAW_METRICS_LISTEN: '[::]:9464',
    THAW_TRAINER_NAME: { fieldRef: { fieldPath: 'metadata.name' } },
    THAW_GRADIENT_PORT: '7004',
    THAW_NODE_NAME: { fieldRef: { fieldPath: 'spec.nodeName' } },
    THAW_TOKEN: { secretKeyRef: { name: 'digits-0a1b2-credentials', key: 'token' } },
  })) {
    const found = env.find((one: { name: string }) => one.name === name);
    assert.deepEqual(found?.value ?? found?.valueFrom, value, name);
  }
});

it('trainers prefer the same node, unless the template sets pod affinity or spread constraints', () => {
  const matchLabels = { 'thaw.dev/job-uid': aJob().metadata.uid, 'thaw.dev/role': 'trainer' };
  const podAffinityTerm = { labelSelector: { matchLabels }, topologyKey: 'kubernetes.io/hostname' };
  const podAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] };
  const own = { requiredDuringSchedulingIgnoredDuringExecution: [] };
  for (const [spec, expected] of [
    [{}, { podAffinity }],
    [{ affinity: { nodeAffinity: own } }, { podAffinity, nodeAffinity: own }],
    [{ affinity: { podAffinity: own } }, { podAffinity: own }],
    [{ affinity: { podAntiAffinity: own } }, { podAntiAffinity: own }],
    [{ affinity: { podAffinity: {} } }, { podAffinity: {} }],
    [{ topologySpreadConstraints: [{ maxSkew: 1 }] }, undefined],
  ]) {
    const [pods] = trainerObjects(aJob({ trainers: { ...aJob().spec.trainers, template: { spec } } }), {} as Settings);
    assert.deepEqual(Object(pods?.spec.template?.spec).affinity, expected, JSON.stringify(spec));
  }
});

it("trainer pods opt out of Kubernetes' default spreading across nodes, unless the user sets placement", () => {
  const skews = (spec: object) => {
    const [pods] = trainerObjects(aJob({ trainers: { ...aJob().spec.trainers, template: { spec } } }), {} as Settings);
    return Object(pods?.spec.template?.spec).topologySpreadConstraints?.map((one: { maxSkew: number }) => one.maxSkew);
  };
  const specs = [{}, { topologySpreadConstraints: [{ maxSkew: 1 }] }, { affinity: { podAffinity: {} } }];
  assert.deepEqual(specs.map(skews), [[10_000], [1], undefined]);
});
