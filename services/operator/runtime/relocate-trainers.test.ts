import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ApiRefusal } from '../adapters/kubernetes-api.ts';
import { keyOf } from '../adapters/mirror.ts';
import { faultyNodesIn, noFaultyNodes } from '../core/faulty-nodes.ts';
import { deploymentFacts } from '../core/pod-facts.ts';
import { type Decision, reconcile } from '../core/reconcile.ts';
import type { Deployment } from '../objects/kubernetes.ts';
import { settingsOf } from '../objects/settings.ts';
import { trainerObjects } from '../objects/trainers.ts';
import { ApiServer } from '../testing/api-server.ts';
import { aJob, aPod, someFacts } from '../testing/some-facts.ts';
import { applyDecision } from './apply-decision.ts';

const pods = [aPod('trainer', { name: 'failed', replicaSet: 'set' })];
const avoiding = { relocation: { nodes: { avoided: ['bad'], retried: [] }, pods } };
const inZone = (zone: string) => ({ matchExpressions: [{ key: 'zone', operator: 'In', values: [zone] }] });
const requiring = (nodeSelectorTerms: object[]) => ({
  requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
});

function aCluster(podSpec: Record<string, unknown> = {}) {
  const api = new ApiServer();
  const job = aJob({ trainers: { ...aJob().spec.trainers, template: { spec: podSpec } } });
  const made = trainerObjects(job, settingsOf({ image: 'a', trainerImage: 'b' }, 'n'))[0] as Deployment;
  api.change(api.put(made), { metadata: { generation: 2, annotations: {} }, status: { observedGeneration: 1 } });
  api.put({ ...made, kind: 'ReplicaSet', metadata: { namespace: 'team', name: 'set' } });
  api.put({ apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'team', name: 'failed' } });
  const held = (kind: string) => api.all<Deployment>(kind)[0] as Deployment;
  const warnings: unknown[] = [];
  /** Returns the writes. */
  const apply = async (changes: Partial<Decision>): Promise<string[]> => {
    const deployments = { objects: new Map([[keyOf(made), held('Deployment')]]), put: () => undefined };
    const log = { warn: (fields: unknown) => warnings.push(fields) };
    const trainer = { ...deploymentFacts(held('Deployment')), replicas: 2 };
    const facts = { ...someFacts(), deployments: new Map(someFacts().deployments).set('trainer', trainer) };
    await applyDecision(facts, { ...reconcile(facts), ...changes }, { api, deployments, log } as never);
    return api.writes.splice(0);
  };
  return { api, made, held, apply, warnings, observe: () => api.change(made, { status: { observedGeneration: 2 } }) };
}

it("a node is excluded in a paused Deployment's ReplicaSet, within the job's own affinity", async () => {
  const terms = [inZone('a'), inZone('b')];
  const { made, held, apply, observe } = aCluster({ affinity: { nodeAffinity: requiring(terms) } });
  assert.deepEqual([await apply(avoiding), await apply(avoiding)], [['patch Deployment trainer'], []]);
  observe();
  assert.deepEqual(await apply(avoiding), ['patch ReplicaSet', 'patch Deployment trainer', 'remove Pod']);
  const matchFields = [{ key: 'metadata.name', operator: 'NotIn', values: ['bad'] }];
  const excluding = requiring(terms.map((term) => ({ ...term, matchFields })));
  assert.deepEqual(held('ReplicaSet').spec.template?.spec.affinity?.nodeAffinity, excluding);
  assert.deepEqual(held('Deployment').spec, { ...made.spec, paused: true });
  assert.deepEqual(faultyNodesIn(held('Deployment')), avoiding.relocation.nodes);

  await apply({ relocation: { nodes: { avoided: [], retried: ['bad'] }, pods } });
  assert.deepEqual(held('ReplicaSet').spec.template?.spec, made.spec.template?.spec);
  await apply({ replicas: { broker: 1, coordinator: 1, trainer: 3 } });
  assert.equal(held('Deployment').spec.paused, true);
  await apply({ replicas: { broker: 1, coordinator: 1, trainer: 0 } });
  assert.deepEqual([held('Deployment').spec.paused, faultyNodesIn(held('Deployment'))], [false, noFaultyNodes]);
});

it('a trainer whose template names its node restarts in place', async () => {
  assert.deepEqual(await aCluster({ nodeName: 'bad' }).apply(avoiding), []);
});

it('an operator with the role of 0.4.0 leaves the pod in place, and logs a warning', async () => {
  const { api, apply, observe, warnings } = aCluster();
  api.refuses = (request) => (request === 'patch ReplicaSet' ? new ApiRefusal(403, 'Forbidden', 'no') : null);
  await apply(avoiding);
  observe();
  assert.deepEqual([await apply(avoiding), warnings.length], [['patch ReplicaSet'], 1]);
});

it('a faulty pod gets its grace period only while it trains', async (context) => {
  const { api, apply, observe } = aCluster();
  const remove = context.mock.method(api, 'remove');
  await apply(avoiding);
  observe();
  await apply({
    relocation: { ...avoiding.relocation, pods: [true, false].map((isReady) => aPod('trainer', { isReady })) },
  });
  assert.deepEqual(
    remove.mock.calls.map((call) => call.arguments[1]),
    [{}, { gracePeriodSeconds: 1 }],
  );
});
