// A job's GPU model in the operator's whole loop, with an in-memory API server and a scripted coordinator.

import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { annotations, kueueLabels } from '@thaw/cluster/names.ts';
import { ApiRefusal } from '../adapters/kubernetes-api.ts';
import type { Deployment, Pod } from '../objects/kubernetes.ts';
import type { Workload } from '../objects/workload.ts';
import { scriptedCoordinator } from '../testing/scripted-coordinator.ts';
import { aCluster, aPod } from '../testing/small-cluster.ts';
import { aVideoJob } from '../testing/some-facts.ts';

const model = { 'nvidia.com/gpu.product': 'L4' };
const affinityOf = (object?: Deployment): string =>
  JSON.stringify(object?.spec.template?.spec.affinity?.nodeAffinity ?? {});

async function aGpuJob(context: TestContext) {
  const cluster = await aCluster(context, { trainers: aVideoJob().spec.trainers });
  const { api, job } = cluster;
  const coordinator = await scriptedCoordinator(context, job);
  coordinator.report({ state: 'Gathering' });
  api.put({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'gpu', namespace: '', labels: model } });
  const addTrainer = (name: string, nodeName?: string): Pod => {
    const { metadata, status, ...pod } = aPod(job, 'trainer');
    const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'set', uid: 'set' };
    return api.put({
      ...pod,
      metadata: { ...metadata, name, ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: true }] },
      ...(nodeName && { spec: { nodeName }, status: { ...status, conditions: [{ type: 'Ready', status: 'True' }] } }),
    });
  };
  const startTrainer = async (): Promise<Pod> => {
    await cluster.untilReplicas(1, 1, 2);
    const deployment = cluster.deployment('trainer') as Deployment;
    api.change(deployment, { status: { observedGeneration: 1 } });
    api.put({ ...deployment, kind: 'ReplicaSet', metadata: { namespace: job.metadata.namespace, name: 'set' } });
    const pod = addTrainer('first', 'gpu');
    await api.until(() => cluster.current()?.status?.gpuModel);
    return pod;
  };
  return { ...cluster, coordinator, addTrainer, startTrainer };
}

it("new pods require the first trainer's GPU model, also after a suspension, until the job may change it", async (context) => {
  const { api, job, start, pass, coordinator, deployment, untilReplicas, addTrainer, startTrainer, current } =
    await aGpuJob(context);
  await start();
  addTrainer('pending');
  const first = await startTrainer();
  await api.until(() => api.all('Pod').length === 1);
  assert.deepEqual([api.all('Pod'), affinityOf(deployment('trainer'))], [[first], '{}']);
  assert.match(affinityOf(api.all<Deployment>('ReplicaSet')[0]), /gpu\.product.*L4/);
  api.writes.length = 0;
  await pass(2000);
  assert.ok(!api.writes.includes('patch ReplicaSet'));

  api.delete(first);
  const suspendAndResume = async (): Promise<void> => {
    api.change(job, { spec: { suspend: true } });
    coordinator.report({ state: 'Suspended' });
    await untilReplicas(0, 0, 0);
    await pass(2000);
    api.change(job, { spec: { suspend: false } });
    await untilReplicas(1, 1, 2);
  };
  await suspendAndResume();
  assert.match(affinityOf(deployment('trainer')), /gpu\.product.*L4/);
  api.change(job, { metadata: { annotations: { [annotations.allowEngineChange]: 'true' } } });
  await suspendAndResume();
  assert.deepEqual([affinityOf(deployment('trainer')), current()?.status?.gpuModel], ['{}', undefined]);
});

it('a preempted job queues for its own flavor, even if the operator may not read nodes', async (context) => {
  const { api, job, start, coordinator, startTrainer, current } = await aGpuJob(context);
  api.refuses = (request) => (request.includes('/nodes/') ? new ApiRefusal(403, 'Forbidden', 'no') : null);
  api.change(job, { metadata: { labels: { [kueueLabels.queue]: 'night' } } });
  const flavor = { metadata: { name: 'l4', namespace: '' }, spec: { nodeLabels: { pool: 'l4' } } };
  api.put({ apiVersion: 'any', kind: 'ResourceFlavor', ...flavor });
  const workload = () => api.all<Workload>('Workload')[0];
  const conditions = (...types: string[]) => types.map((type) => ({ type, status: 'True', reason: 'Preempted' }));
  await start();
  await api.until(workload);
  const admission = { podSetAssignments: [{ name: 'trainer', flavors: { 'nvidia.com/gpu': 'l4' } }] };
  api.change(workload() as Workload, { status: { conditions: conditions('QuotaReserved', 'Admitted'), admission } });
  api.delete(await startTrainer());
  assert.deepEqual(current()?.status?.gpuModel, { nodeLabels: {}, flavorLabels: { pool: 'l4' } });
  api.change(workload() as Workload, { status: { conditions: conditions('QuotaReserved', 'Admitted', 'Evicted') } });
  coordinator.report({ state: 'Suspended' });
  // The first version without quota is the first one that Kueue could admit.
  await api.until(() => workload() && !workload()?.status?.admission);
  const pools = workload()?.spec.podSets.map(({ template }) => template.spec.nodeSelector?.pool);
  assert.deepEqual(pools, [undefined, undefined, 'l4']);
});
