import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { aJob, aVideoJob, whileCopying } from '../testing/some-facts.ts';
import type { Container } from './kubernetes.ts';
import { preprocessorDeployment } from './preprocessors.ts';
import { settingsOf } from './settings.ts';

type Fields = Readonly<Record<string, unknown>>;
const namesOf = (list: unknown): string[] => (list as readonly Container[]).map(({ name }) => name);

function podOf(spec: Partial<JobSpec> = {}) {
  const settings = settingsOf({ image: 'thaw', trainerImage: 'thaw-trainer' }, 'thaw-system');
  const { template } = preprocessorDeployment(aVideoJob(spec), settings, whileCopying().preprocessing).spec;
  const container = template?.spec.containers[0] as Container & Fields;
  const env = Object.fromEntries((container.env ?? []).map(({ name, value }) => [name, value]));
  return { pod: template?.spec as unknown as Fields, annotations: template?.metadata?.annotations, container, env };
}

it("a preprocessing pod has none of the trainers' GPU settings, and no port or shared volume", () => {
  const placement = { nodeSelector: { pool: 'a100' }, tolerations: [{ key: 'gpu' }], priorityClassName: 'high' };
  const trainers = { ...aJob().spec.trainers, ...placement, gpus: 1, cache: { shared: 'file:features' } };
  const { pod, container, annotations } = podOf({ trainers } as Partial<JobSpec>);
  assert.doesNotMatch(
    JSON.stringify({ ...pod, affinity: null }),
    /gpu|a100|high|persistentVolumeClaim|Probe|containerPort/,
  );
  assert.deepEqual([container.image, container.command], ['thaw', ['thaw-preprocessor']]);
  assert.equal(pod.automountServiceAccountToken, false);
  assert.equal(annotations?.['cluster-autoscaler.kubernetes.io/safe-to-evict'], 'true');
});

it('a preprocessing pod uses the cores of its limit, or else of its request', () => {
  const inTemplate = { spec: { containers: [{ name: 'preprocessor', resources: { limits: { cpu: 2 } } }] } };
  const disk = 'ephemeral-storage';
  for (const [preprocessing, cores, requests] of [
    [{}, '8', { cpu: 8, memory: '2048Mi', [disk]: '1024Mi' }],
    [{ resources: { requests: { cpu: '100m' } } }, '1', { cpu: '100m', memory: '2048Mi', [disk]: '1024Mi' }],
    [
      { resources: { requests: { cpu: 4 }, limits: { cpu: 16 } } },
      '16',
      { cpu: 4, memory: '4096Mi', [disk]: '2048Mi' },
    ],
    [{ resources: { limits: { cpu: '3500m', memory: '1Gi' } } }, '3', { [disk]: '1024Mi' }],
    [{ template: inTemplate }, '2', { memory: '2048Mi', [disk]: '1024Mi' }],
  ] as const) {
    const { env, container } = podOf({ preprocessing });
    assert.deepEqual([env.THAW_PREPROCESSOR_CORES, container.resources?.requests], [cores, requests]);
  }
});

it("a preprocessing pod reaches the bucket with the trainers' proxy settings, unless the job sets its own", () => {
  const env = Object.entries({ HTTPS_PROXY: 'http://proxy', THAW_CACHE: '/ssd' }).map(([name, value]) => ({
    name,
    value,
  }));
  const volumes = [
    { name: 'ca', configMap: { name: 'ca' } },
    { name: 'ssd', hostPath: { path: '/ssd' } },
  ];
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
  const spec = {
    runtimeClassName: 'nvidia',
    dnsPolicy: 'None',
    volumes,
    containers: [{ name: 'trainer', env, volumeMounts }],
  };
  const trainers = { ...aJob().spec.trainers, envFrom: [{ configMapRef: { name: 'proxy' } }], template: { spec } };
  const { pod, container, env: found } = podOf({ trainers });
  assert.deepEqual(
    [found.HTTPS_PROXY, found.THAW_CACHE, container.envFrom],
    ['http://proxy', '/cache', trainers.envFrom],
  );
  assert.deepEqual([pod.dnsPolicy, pod.runtimeClassName], ['None', undefined]);
  for (const list of [pod.volumes, container.volumeMounts])
    assert.deepEqual(namesOf(list), ['tmp', 'cache', 'certificates', 'allocatable', 'ca']);
  const own = podOf({ trainers, preprocessing: { envFrom: [], template: { spec: { dnsPolicy: null } } } });
  assert.deepEqual([own.container.envFrom, own.pod.dnsPolicy], [[], undefined]);
});
