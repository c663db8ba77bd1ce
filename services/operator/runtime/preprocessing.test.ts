// Preprocessing pods in the operator's whole loop, with an in-memory API server and a scripted coordinator.

import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { type ConditionType, conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import { baseName, kueueLabels } from '@thaw/cluster/names.ts';
import { ApiRefusal } from '../adapters/kubernetes-api.ts';
import type { Pod } from '../objects/kubernetes.ts';
import type { Workload } from '../objects/workload.ts';
import { scriptedCoordinator, someKey } from '../testing/scripted-coordinator.ts';
import { aCluster, aPod, settings } from '../testing/small-cluster.ts';
import { whileCopying } from '../testing/some-facts.ts';
import { makeObjects } from './job-objects.ts';

const trainerNeeds = { processors: 3, memoryBytes: 5 * 2 ** 20, scratchBytes: 2 ** 20, cacheBytes: 0, featureBytes: 0 };
const done = whileCopying({ podsWanted: 0, holdsTrainers: false });

async function aCopyingJob(context: TestContext) {
  const cluster = await aCluster(context, { task: 'videoClassification', preprocessing: { replicas: 3 } });
  const coordinator = await scriptedCoordinator(context, cluster.job);
  coordinator.report({ ...whileCopying(), trainerNeeds });
  return {
    ...cluster,
    coordinator,
    untilPreprocessors: (count: number) =>
      cluster.api.until(() => cluster.deployment('preprocessor')?.spec.replicas === count),
    reasonOf: (type: ConditionType) => conditionOf(cluster.current() ?? {}, type)?.reason,
  };
}

it("preprocessing pods run the job's own image before its trainers, and are removed with the job's pods", async (context) => {
  const { api, job, start, coordinator, deployment, replicas, untilPreprocessors, untilReplicas, pass, current } =
    await aCopyingJob(context);
  await makeObjects(api, job, { settings: { ...settings, image: 'earlier', imagePullSecrets: ['old'] }, key: someKey });
  await start();
  await untilPreprocessors(3);
  const pod = deployment('preprocessor')?.spec.template?.spec;
  assert.deepEqual(
    [pod?.containers[0]?.image, pod?.imagePullSecrets, replicas()],
    ['earlier', [{ name: 'old' }], [1, 1, 0]],
  );
  const policies = api.all<{ spec: { ingress: unknown[] } }>('NetworkPolicy').slice(3);
  assert.match(JSON.stringify(policies[0]?.spec), /"coordinator".*7000.*"preprocessor"/);
  assert.deepEqual(policies[1]?.spec.ingress, []);
  await pass(60_000);
  assert.deepEqual(
    (api.tried as Pod[]).map(({ kind, spec }) => [kind, spec?.containers?.[0]?.resources?.requests?.memory]),
    [['Pod', '133Mi']],
  );
  assert.equal(api.tried[0]?.metadata.ownerReferences?.[0]?.uid, job.metadata.uid);
  coordinator.report(done);
  await untilPreprocessors(0);
  await untilReplicas(1, 1, 2);
  coordinator.report({ state: 'Succeeded' });
  await api.until(() => current()?.status?.completionTime);
  await pass(30_000);
  await api.until(() => api.all('Deployment').length === 0);
});

it('rejected preprocessing pods and trainers are reported and retried, and the job continues', async (context) => {
  const { api, start, pass, untilPreprocessors, reasonOf, current } = await aCopyingJob(context);
  const refusals: Record<string, Error> = {
    'dryRun Pod': new ApiRefusal(403, 'Forbidden', 'exceeded quota: gpus'),
    'create Deployment preprocessor': new ApiRefusal(422, 'Invalid', 'no such field'),
  };
  api.refuses = (request) => refusals[request] ?? null;
  await start();
  await api.until(() => current()?.status?.state === 'Preprocessing');
  await pass(29_000);
  assert.deepEqual(
    [reasonOf('TrainersBlocked'), reasonOf('Preprocessing'), api.tried.length],
    ['QuotaExceeded', 'PodsRefused', 1],
  );
  api.refuses = () => null;
  await pass(1000);
  await untilPreprocessors(3);
  await api.until(() => reasonOf('TrainersBlocked') === 'Accepted' && reasonOf('Preprocessing') === 'MakingCopies');
});

it('an operator that may not create pods skips the dry run', async (context) => {
  const { api, start, pass, untilPreprocessors, reasonOf } = await aCopyingJob(context);
  const forbidden = new ApiRefusal(403, 'Forbidden', 'User "operator" cannot create resource "pods" in API group ""');
  api.refuses = (request) => (request === 'dryRun Pod' ? forbidden : null);
  await start();
  await untilPreprocessors(3);
  await pass(60_000);
  assert.deepEqual([reasonOf('TrainersBlocked'), api.tried.length], [undefined, 1]);
});

it('a queued job requests the quota of its trainers only when they are due', async (context) => {
  const { api, job, start, coordinator, deployment, untilReplicas, untilPreprocessors } = await aCopyingJob(context);
  api.change(job, { metadata: { labels: { [kueueLabels.queue]: 'night' } } });
  for (const name of ['small', 'spot', 'a100'])
    api.put({
      apiVersion: 'any',
      kind: 'ResourceFlavor',
      metadata: { name, namespace: '' },
      spec: { nodeLabels: { pool: name } },
    });
  const workloads = () => api.all<Workload>('Workload');
  const requested = () =>
    workloads().map(({ spec }) => spec.podSets.map(({ count, name }) => `${count} ${name}`).join());
  const admit = async (suffix: string, flavor: string, count?: number): Promise<Workload> => {
    const find = () => workloads().find(({ metadata }) => metadata.name === baseName(job.metadata) + suffix);
    await api.until(find);
    const workload = find() as Workload;
    const podSetAssignments = workload.spec.podSets.map(({ name }) => ({ name, count, flavors: { cpu: flavor } }));
    const conditions = ['QuotaReserved', 'Admitted'].map((type) => ({ type, status: 'True' }));
    api.change(workload, { status: { conditions, admission: { podSetAssignments } } });
    return workload;
  };
  await start();
  await admit('-prepare', 'small');
  assert.equal((await admit('-preprocess', 'spot', 2)).spec.podSets[0]?.minCount, 1);
  await untilPreprocessors(2);
  assert.deepEqual(requested(), ['1 broker,1 coordinator', '3 preprocessor']);
  const resources = workloads()[1]?.spec.podSets[0]?.template.spec.containers[0]?.resources;
  assert.deepEqual(Object.keys(resources?.requests ?? {}), ['cpu', 'memory']);
  api.put(aPod(job, 'preprocessor'));
  const [more] = (await admit('-preprocess-2', 'spot')).spec.podSets;
  assert.deepEqual([more?.count, more?.template.spec.nodeSelector?.pool], [1, 'spot']);
  await untilPreprocessors(3);
  api.delete(aPod(job, 'preprocessor'));
  coordinator.report(done);
  const main = await admit('', 'a100');
  await untilReplicas(1, 1, 2);
  await api.until(() => workloads().length === 1);
  assert.deepEqual(requested(), ['1 broker,1 coordinator,2 trainer']);
  assert.deepEqual(
    main.spec.podSets.map(({ template }) => template.spec.nodeSelector?.pool),
    ['small', 'small', undefined],
  );
  const pools = (['coordinator', 'preprocessor', 'trainer'] as const).map(
    (role) => deployment(role)?.spec.template?.spec.nodeSelector?.pool,
  );
  assert.deepEqual(pools, ['small', 'spot', 'a100']);
});
