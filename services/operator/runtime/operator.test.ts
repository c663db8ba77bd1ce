// The operator's whole loop, with an in-memory API server and a scripted coordinator.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { annotations, kueueLabels, managerName, type PodRole } from '@thaw/cluster/names.ts';
import { nameLabel } from '@thaw/cluster/watched-namespaces.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { ApiRefusal } from '../adapters/kubernetes-api.ts';
import type { Deployment } from '../objects/kubernetes.ts';
import { operatorKey } from '../objects/operator-key.ts';
import { settingsOf } from '../objects/settings.ts';
import type { Workload } from '../objects/workload.ts';
import { settled } from '../testing/api-server.ts';
import { scriptedCoordinator, someKey } from '../testing/scripted-coordinator.ts';
import { aCluster, aPod, settings } from '../testing/small-cluster.ts';
import { aJob } from '../testing/some-facts.ts';
import { makeObjects } from './job-objects.ts';

const training = { state: 'Training', trainersReady: 2, trainersWanted: 2 };
const inQueue = { labels: { [kueueLabels.queue]: 'night' } };

it("the operator creates a new job's Secret first, then its Deployments, then its workspace volume", async (context) => {
  const { api, job, start, untilReplicas, deployment, current } = await aCluster(context);
  const coordinator = await scriptedCoordinator(context, job);
  await start();
  await api.until(() => current()?.status);
  assert.deepEqual(
    api.writes.filter((write) => /Secret|Deployment/.test(write)),
    [
      'create Secret',
      ...['broker', 'coordinator', 'trainer'].map((role) => `create Deployment ${role}`),
      ...['broker', 'coordinator', 'trainer'].map((role) => `patch Deployment ${role}`),
    ],
  );
  await untilReplicas(1, 1, 0);
  const hasWorkspace = () => api.all('PersistentVolumeClaim').some(({ metadata }) => metadata.name === 'thaw');
  assert.equal(hasWorkspace(), false);
  api.put(aPod(job, 'broker'));
  api.put(aPod(job, 'coordinator', { spec: { volumes: [{ persistentVolumeClaim: { claimName: 'thaw' } }] } }));
  await api.until(hasWorkspace);
  const trainerNeeds = {
    processors: 3,
    memoryBytes: 5 * 2 ** 20,
    scratchBytes: 2 ** 20,
    cacheBytes: 0,
    featureBytes: 0,
  };
  coordinator.report({ state: 'Gathering', trainersWanted: 2, trainerNeeds });
  await api.until(() => current()?.status?.state === 'Gathering');
  const { replicas, template } = deployment('trainer')?.spec ?? {};
  const requests = template?.spec.containers[0]?.resources?.requests;
  assert.deepEqual([replicas, requests], [2, { cpu: 2, memory: '133Mi', 'ephemeral-storage': '1Mi' }]);
  assert.deepEqual([api.writes.filter((write) => /Secret/.test(write)).length, coordinator.asked], [1, []]);
});

it("a job's missing Deployment is recreated", async (context) => {
  const { api, job, start, deployment } = await aCluster(context);
  await makeObjects(api, job, { settings, key: someKey });
  api.delete(deployment('trainer') as Deployment);
  await start();
  await api.until(() => deployment('trainer'));
  assert.equal(api.all('Deployment').length, 3);
});

it('autoscaling scales a job to the number of trainers that the coordinator recommends', async (context) => {
  const trainers = { ...aJob().spec.trainers, autoscale: {} };
  const { api, job, start, untilReplicas, current } = await aCluster(context, { trainers });
  await makeObjects(api, job, { settings, key: someKey });
  for (const one of api.all('Deployment')) api.change(one, { spec: { replicas: 1 } });
  const coordinator = await scriptedCoordinator(context, job);
  coordinator.report({ ...training, advice: { trainers: 5 } });
  await start();
  await untilReplicas(1, 1, 5);
  assert.deepEqual([current()?.spec.trainers.replicas, coordinator.asked], [5, ['Scale {"replicas":5}']]);
});

it("a finished job's Kubernetes objects are deleted after 20 s, and the job itself after its TTL", async (context) => {
  const cluster = await aCluster(context, { ttlSecondsAfterFinished: 60 });
  const { api, job, current, pass, replicas } = cluster;
  const coordinator = await scriptedCoordinator(context, job);
  coordinator.report(training);
  await cluster.start();
  await cluster.untilReplicas(1, 1, 2);
  coordinator.report({ state: 'Succeeded', weightsDigest: 'sha256:w' });
  await api.until(() => current()?.status?.state === 'Complete');
  await pass(19_999);
  assert.deepEqual([replicas(), current()?.status?.result?.weightsDigest], [[1, 1, 0], 'sha256:w']);
  await pass(1);
  const removed = api.writes.filter((write) => write.startsWith('remove')).map((write) => write.split(' ').at(-1));
  assert.deepEqual(removed, ['PersistentVolumeClaim', 'Secret', 'trainer', 'coordinator', 'broker']);
  await pass(39_999);
  assert.ok(current());
  await pass(1);
  assert.equal(current(), undefined);
});

it('a recreated job does not start until the pods of the deleted job have terminated', async (context) => {
  const { api, job, start, current } = await aCluster(context);
  const like = (changes: object): FineTuneJob => ({ ...job, metadata: { ...job.metadata, uid: 'old', ...changes } });
  api.put(aPod(like({}), 'trainer'));
  api.put(aPod(like({ name: 'other' }), 'broker'));
  api.put(aPod(like({ namespace: 'elsewhere' }), 'coordinator'));
  await start();
  assert.deepEqual(api.writes, ['replace FineTuneJob/status']);
  assert.match(conditionOf(current() ?? job, 'Running')?.message ?? '', /terminating: trainer-pod$/);
});

it('a recreated job does not start while a Deployment of the deleted job could still create a pod', async (context) => {
  const { api, job, start, current, untilReplicas } = await aCluster(context);
  await makeObjects(api, { ...job, metadata: { ...job.metadata, uid: 'old' } }, { settings, key: someKey });
  const earlier = api.all('Deployment');
  for (const one of earlier) api.change(one, { spec: { replicas: 1 } });
  await start();
  await api.until(() => current()?.status);
  assert.equal(conditionOf(current() ?? job, 'Running')?.reason, 'EarlierJobEnding');
  for (const one of earlier) api.delete(one);
  await untilReplicas(1, 1, 0);
});

it('a queued job gets its Deployments only after Kueue admits it, and runs on the assigned nodes', async (context) => {
  const { api, job, start, current, untilReplicas, deployment } = await aCluster(context);
  api.change(job, { metadata: inQueue });
  const flavor = { apiVersion: 'any', kind: 'ResourceFlavor', metadata: { name: 'spot', namespace: '' } };
  api.put({ ...flavor, spec: { nodeLabels: { pool: 'spot' } } });
  await start();
  assert.deepEqual([current()?.status?.state, api.all('Deployment')], ['Queued', []]);
  const conditions = ['QuotaReserved', 'Admitted'].map((type) => ({ type, status: 'True' }));
  const admission = { podSetAssignments: [{ name: 'coordinator', flavors: { cpu: 'spot' } }] };
  api.change(api.all('Workload')[0] as Workload, { status: { conditions, admission } });
  await untilReplicas(1, 1, 0);
  const pool = (role: PodRole) => deployment(role)?.spec.template?.spec.nodeSelector?.pool;
  assert.deepEqual([pool('coordinator'), pool('broker')], ['spot', undefined]);
});

it('a job whose credentials come from a different master key is restarted with new credentials', async (context) => {
  const { api, job, start, untilReplicas, deployment, replicas } = await aCluster(context);
  await makeObjects(api, job, { settings, key: operatorKey(Buffer.alloc(32, 2)) });
  for (const one of api.all('Deployment')) api.change(one, { spec: { replicas: 1 } });
  const trainer = api.put(aPod(job, 'trainer'));
  await start();
  const marks = (role: PodRole) => deployment(role)?.metadata.annotations ?? {};
  assert.deepEqual([replicas(), api.all('Secret')], [[1, 1, 0], []]);
  assert.equal(marks('coordinator')[annotations.takenBy], someKey.fingerprint);
  api.delete(trainer);
  await api.until(() => api.all('Secret').length === 1);
  await untilReplicas(1, 1, 0);
  for (const role of ['broker', 'coordinator', 'trainer'] as const) {
    assert.equal(marks(role)[annotations.key], someKey.fingerprint, role);
  }
});

it('a job that another operator has taken over is no longer modified', async (context) => {
  const { api, job, start, deployment } = await aCluster(context, { suspend: true });
  await makeObjects(api, job, { settings, key: someKey });
  await start();
  api.change(deployment('coordinator') as Deployment, {
    metadata: { annotations: { [annotations.takenBy]: 'other' } },
  });
  await settled();
  api.writes.length = 0;
  api.change(job, { spec: { suspend: false } });
  await settled();
  assert.deepEqual(api.writes, []);
});

it('the operator reports a rejected API request in the job status, and retries with backoff', async (context) => {
  const { api, job, start, current, pass } = await aCluster(context);
  api.change(job, { metadata: inQueue });
  api.refuses = (request) => (request === 'create Workload' ? new ApiRefusal(403, 'Forbidden', 'not allowed') : null);
  await start();
  const { reason, message } = conditionOf(current() ?? job, 'Running') ?? {};
  assert.deepEqual([reason, message], ['Forbidden', 'not allowed']);
  const tries: number[] = [];
  for (const milliseconds of [1999, 1, 3999, 1]) {
    await pass(milliseconds);
    tries.push(api.writes.filter((write) => write === 'create Workload').length);
  }
  assert.deepEqual(tries, [1, 2, 2, 3]);
});

for (const [what, fail, reason] of [
  ['invalid settings are reported', () => settingsOf({}, 'thaw-system'), 'SettingInvalid'],
  ['a broken connection is not reported', () => Promise.reject(new Error('socket hang up')), undefined],
  ['an internal operator error is not reported', () => Promise.reject(new ThawError('Internal', 'a bug')), undefined],
  ['a NotFound error is not reported', () => Promise.reject(new ApiRefusal(404, 'NotFound', 'gone')), undefined],
  ['a conflict is not reported', () => Promise.reject(new ApiRefusal(409, 'Conflict', 'modified')), undefined],
] as const) {
  it(`during reconciliation, ${what} in the job status`, async (context) => {
    const { api, job, start, current } = await aCluster(context);
    api.change(job, { metadata: inQueue });
    await start({ settings: async () => fail() });
    assert.equal(current()?.status?.reason, reason);
    if (reason) assert.match(current()?.status?.conditions[0]?.message ?? '', /image: found ""/);
    const isReadAgain = api.reads.some((path) => path.includes('/finetunejobs/'));
    assert.equal(isReadAgain, what.includes('conflict'));
  });
}

it('the operator ignores jobs that are being deleted or that another operator is responsible for', async (context) => {
  const { api, job, start, pass } = await aCluster(context, { suspend: true });
  api.put({
    ...job,
    metadata: { ...job.metadata, name: `${job.metadata.name}-going`, deletionTimestamp: '2026-01-01T00:00:00Z' },
  });
  api.put({ ...job, metadata: { ...job.metadata, namespace: 'elsewhere' } });
  const metadata = { name: managerName, namespace: 'team', labels: { [nameLabel]: managerName } };
  const other = api.put({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { replicas: 1 } });
  const operator = await start({ onlyNamespace: 'team' });
  assert.deepEqual([operator.jobs().size, operator.sweeps().size, api.writes], [0, 0, []]);
  api.delete(other);
  await settled();
  await pass(0);
  const states = api.all<FineTuneJob>('FineTuneJob').map(({ status }) => status?.state);
  assert.deepEqual([operator.jobs().size, states], [2, ['Suspended', undefined, undefined]]);
});

it('a recurring job creates a child job for its run, and no pods of its own', async (context) => {
  const repeat = { schedule: '0 2 * * *', timeZone: 'UTC', serve: 'ifBetter', keep: 2 } as const;
  const { api, job, start, current } = await aCluster(context, { repeat });
  api.delete(job);
  api.put({ ...job, metadata: { ...job.metadata, ...inQueue, name: 'nightly' } });
  await start();
  const [, run, ...others] = api.all<FineTuneJob>('FineTuneJob');
  assert.match(run?.metadata.name ?? '', /^nightly-\d{6}-\d{6}$/);
  assert.deepEqual([others, api.all('Deployment'), api.all('Workload').length], [[], [], 1]);
  assert.deepEqual([current()?.status?.state, current()?.status?.repeat?.lastRun], ['Queued', run?.metadata.name]);
});

it('reconciling a job does not modify the pods and Deployments of another job', async (context) => {
  const { api, job, start, current } = await aCluster(context, { suspend: true });
  const other = { ...job, metadata: { ...job.metadata, name: 'other', uid: 'another' } };
  await makeObjects(api, other, { settings, key: someKey });
  for (const one of api.all('Deployment')) api.change(one, { spec: { replicas: 1 } });
  api.put(aPod(other, 'trainer'));
  api.writes.length = 0;
  await start();
  assert.deepEqual([current()?.status?.state, api.writes], ['Suspended', ['replace FineTuneJob/status']]);
});
