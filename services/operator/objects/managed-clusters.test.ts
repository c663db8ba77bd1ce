// A job's objects under the rules of managed clusters: GKE Autopilot, Karpenter, spot nodes and small node disks.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { parse } from 'yaml';
import { gpuNodes, type NodeType } from '../testing/cloud-nodes.ts';
import { aJob } from '../testing/some-facts.ts';
import { brokerObjects } from './broker.ts';
import { coordinatorObjects } from './coordinator.ts';
import type { Container, Deployment, Quantities } from './kubernetes.ts';
import { overlaid } from './overlay.ts';
import { selectorOf } from './owned.ts';
import { type SettingsData, settingsOf } from './settings.ts';
import { resizedTemplate } from './trainer-size.ts';
import { trainerObjects } from './trainers.ts';

type Trainers = Partial<JobSpec['trainers']>;

const gibibyte = 2 ** 30;
const disk = 'ephemeral-storage';
const settingsWith = (data: SettingsData = {}) => settingsOf({ image: 'a', trainerImage: 'b', ...data }, 'n');
const jobWith = (trainers: Trainers) => aJob({ trainers: { ...aJob().spec.trainers, ...trainers } });
const read = (name: string): Promise<string> => readFile(new URL(`../../../${name}`, import.meta.url), 'utf8');
const containerOf = ({ spec }: Deployment) => spec.template?.spec.containers[0] as Container;
const patched = (deployment: Deployment, template: object) =>
  overlaid(deployment, { spec: { template } }) as Deployment;
const inTemplate = (name: string, resources: object) => ({ spec: { containers: [{ name, resources }] } });
const withResources = (deployment: Deployment, resources: object) =>
  patched(deployment, inTemplate('trainer', resources));

/** Autopilot's admission without bursting: a default disk request, 1 GiB or more per core, and limits at the requests. */
function autopilot(deployment: Deployment): Deployment {
  const { requests = {}, limits = {} } = containerOf(deployment).resources ?? {};
  const given: Quantities = { [disk]: '1Gi', ...limits, ...requests };
  const all = { ...given, ...(given.memory === '2Gi' && Number(given.cpu) > 2 && { memory: `${given.cpu}Gi` }) };
  const metadata = { annotations: { 'autopilot.gke.io/resource-adjustment': '{}' } };
  return overlaid(withResources(deployment, { requests: all, limits: all }), { metadata }) as Deployment;
}

interface Sizing {
  readonly trainers?: Trainers;
  readonly admit?: (deployment: Deployment) => Deployment;
  /** The estimates in GiB. A coordinator of 0.3.0 reports no `cache`. */
  readonly estimate?: { readonly total: number; readonly cache?: number };
  readonly settings?: SettingsData;
}

/** The trainer's container after its first start and a resume, before the cluster admits the last patch. */
function sized({ trainers = {}, admit = (same) => same, estimate = { total: 12, cache: 10 }, settings }: Sizing) {
  const job = jobWith(trainers);
  const needs = {
    processors: 6,
    memoryBytes: 8 * gibibyte,
    featureBytes: gibibyte,
    scratchBytes: estimate.total * gibibyte,
    ...(estimate.cache !== undefined && { cacheBytes: estimate.cache * gibibyte }),
  };
  const { trainerDiskBytesMax } = settingsWith(settings);
  const resize = (held: Deployment) => patched(held, resizedTemplate(held, job, needs, trainerDiskBytesMax));
  const first = resize(admit(trainerObjects(job, settingsWith())[0] as Deployment));
  const { resources = {}, env } = containerOf(first);
  assert.deepEqual(containerOf(resize(admit(first))).env, env, 'a resume keeps the budgets');
  const cache = Number(env?.find(({ name }) => name === 'THAW_DISK_BYTES')?.value) / gibibyte;
  return { resources, disk: [resources.requests?.[disk], resources.limits?.[disk], cache] };
}

describe("a trainer's disk request, limit and cache budget", () => {
  const limited = (limit: string) => (held: Deployment) => withResources(held, { limits: { [disk]: limit } });
  const settings = { trainerDiskMax: '6Gi' };
  const cases: readonly [what: string, sizing: Sizing, expected: readonly unknown[]][] = [
    ['follow the estimate', { estimate: { total: 9, cache: 7 } }, ['9216Mi', undefined, 7]],
    ['fit a small disk, and use a large one', { estimate: { total: 34, cache: 32 } }, ['10240Mi', undefined, 32]],
    ['cover large weights', { estimate: { total: 20, cache: 9 } }, ['11264Mi', undefined, 9]],
    [
      'reserve the whole cache below trainerDiskMax',
      { settings: { trainerDiskMax: '40Gi' } },
      ['12288Mi', undefined, 10],
    ],
    ["replace Autopilot's default", { admit: autopilot, estimate: { total: 3, cache: 1 } }, ['3072Mi', '3072Mi', 1]],
    ["stay within Autopilot's maximum", { admit: autopilot }, ['10240Mi', '10240Mi', 8]],
    [
      "exceed Autopilot's maximum if the trainer needs more even without a cache",
      { admit: autopilot, estimate: { total: 20, cache: 9 } },
      ['11264Mi', '11264Mi', 0],
    ],
    [
      'follow a limit that Autopilot lowers to the request',
      { admit: autopilot, trainers: { resources: { requests: { [disk]: '3Gi' }, limits: { [disk]: '40Gi' } } } },
      ['3Gi', '3Gi', 1],
    ],
    ["stay within a policy's limit", { admit: limited('5Gi') }, ['5120Mi', '5Gi', 3]],
    ['stay within a limit that leaves no room', { admit: limited('1G') }, ['953Mi', '1G', 0]],
    [
      "follow the template's request",
      { trainers: { template: inTemplate('trainer', { requests: { [disk]: '4Gi' } }) } },
      ['4Gi', undefined, 2],
    ],
    [
      "leave room for downloads below the job's limit",
      { trainers: { resources: { limits: { [disk]: '3Gi' } } } },
      [undefined, '3Gi', 1],
    ],
    ['stay within trainerDiskMax', { settings }, ['6144Mi', undefined, 4]],
    [
      'exceed trainerDiskMax for a cache size that the job sets',
      { settings, trainers: { cache: { disk: '10Gi' } } },
      ['12288Mi', undefined, 10],
    ],
  ];
  for (const [what, sizing, expected] of cases) it(what, () => assert.deepEqual(sized(sizing).disk, expected));

  it('cannot be configured with a malformed trainerDiskMax setting', () => {
    assert.throws(() => settingsWith({ trainerDiskMax: '8GB' }), { code: 'SettingInvalid', message: /trainerDiskMax/ });
  });
});

it('a GPU trainer requests at most two cores or its threads, and has no CPU limit', () => {
  const cores = (threads: number) => {
    const { requests, limits } = sized({ trainers: { gpus: 1, threads } }).resources;
    return [requests?.cpu, limits?.cpu];
  };
  assert.deepEqual([...cores(1), ...cores(4)], [2, undefined, 4, undefined]);
});

it('on GKE Autopilot, a trainer requests the estimated CPU and memory unless the user sets requests', () => {
  const { requests, limits } = sized({ admit: autopilot, trainers: { gpus: 1, threads: 4 } }).resources;
  assert.deepEqual([requests?.cpu, requests?.memory, limits?.cpu, limits?.memory], [6, '8320Mi', 6, '8320Mi']);
  const template = inTemplate('trainer', { requests: { memory: '3Gi' } });
  const own = sized({ admit: autopilot, trainers: { template } }).resources;
  assert.deepEqual([own.requests?.memory, own.limits?.memory], ['3Gi', '3Gi']);
});

it("the coordinator, broker and trainers get Karpenter's do-not-disrupt annotation by default", () => {
  const key = 'karpenter.sh/do-not-disrupt';
  const marks = (job: ReturnType<typeof aJob>) =>
    [coordinatorObjects, brokerObjects, trainerObjects].map(
      (objectsOf) => Object(objectsOf(job, settingsWith()).at(-1)).spec.template.metadata.annotations?.[key],
    );
  assert.deepEqual(marks(aJob()), ['true', 'true', 'true']);
  const template = { metadata: { annotations: { [key]: 'false' } } };
  assert.deepEqual(marks(aJob({ coordinator: { template } })), ['false', 'false', 'true']);
});

it("a broker's PVC defaults to the 4 GiB minimum of Hyperdisk, with a configurable storage class", async () => {
  const claim = (data: SettingsData) => {
    const { resources, storageClassName } = Object(brokerObjects(aJob(), settingsWith(data))[0]).spec;
    return [resources.requests.storage, storageClassName];
  };
  const { literals } = parse(await read('deploy/k8s/operator/kustomization.yaml')).configMapGenerator[0];
  const installed = Object.fromEntries(literals.map((literal: string) => literal.split('=')));
  assert.deepEqual([claim({}), claim(installed)], Array(2).fill(['4Gi', undefined]));
  assert.deepEqual(claim({ ...installed, storageClass: 'files' }), ['4Gi', 'files']);
  assert.deepEqual(claim({ storageClass: 'files', brokerStorageClass: 'blocks' }), ['4Gi', 'blocks']);
});

it("a coordinator's default CPU and memory requests are capped at its resource limits", () => {
  const requests = (coordinator: NonNullable<JobSpec['coordinator']>, gpus: 0 | 1 = 0) => {
    const job = aJob({ coordinator, trainers: { ...aJob().spec.trainers, gpus } });
    return containerOf(coordinatorObjects(job, settingsWith()).at(-1) as Deployment).resources?.requests;
  };
  const limits = { cpu: '500m', memory: '384Mi' };
  assert.deepEqual(requests({}), { cpu: '100m', memory: '512Mi' });
  assert.deepEqual(requests({ resources: { limits: { cpu: 2, memory: '4Gi' } } }), requests({}));
  assert.deepEqual(requests({ resources: { limits } }), { cpu: '100m', memory: '384Mi' });
  assert.deepEqual(requests({ template: inTemplate('coordinator', { limits }) }, 1), limits);
});

it("the documented settings for spot nodes spread a job's trainers across nodes", async () => {
  const [, text = ''] = /### Spot nodes\n.*?```yaml\n(.*?)```/s.exec(await read('docs/kubernetes.md')) ?? [];
  const job = jobWith(parse(text).trainers);
  const { metadata, spec } = Object(trainerObjects(job, settingsWith())[0]?.spec.template);
  const [{ labelSelector, matchLabelKeys, maxSkew, topologyKey }] = spec.topologySpreadConstraints;
  const selector = {
    ...labelSelector.matchLabels,
    ...Object.fromEntries(matchLabelKeys.map((key: string) => [key, metadata.labels[key]])),
  };
  assert.deepEqual(selector, selectorOf(job, 'trainer'));
  assert.deepEqual([spec.affinity, maxSkew, topologyKey], [undefined, 1, 'kubernetes.io/hostname']);
});

it("the guide's GPU test tolerates the taints of every provider's GPU nodes", async () => {
  const [, overrides = ''] =
    /kubectl run gpu-test.*?--overrides='(.*?)'/s.exec(await read('docs/videos-on-gpus.md')) ?? [];
  const tolerations: Readonly<Record<string, string>>[] = JSON.parse(overrides).spec.tolerations;
  const isTolerated = ({ key, value }: NodeType['taints'][number]): boolean =>
    tolerations.some((one) => one.key === key && (one.operator === 'Exists' || one.value === value));
  for (const [provider, { taints }] of Object.entries(gpuNodes)) assert.ok(taints.every(isTolerated), provider);
});
