import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { aPod, aVideoJob, conditionText, someFacts, startedAt } from '../testing/some-facts.ts';
import type { FaultyNodes, PodFacts } from './facts.ts';
import { reconcile } from './reconcile.ts';

const gpuModel = { nodeLabels: { 'nvidia.com/gpu.product': 'L4' }, flavorLabels: {} };
const job = aVideoJob({}, { conditions: [], gpuModel } as unknown as FineTuneJobStatus);
const problem = { reason: 'EngineClassMismatch', message: 'driver 580' };
const refused = aPod('trainer', { isReady: false, node: 'a', problem, requiresGpuModel: true });
const avoiding = { avoided: ['a'], retried: [], engineRefusal: 'driver 580' };

function decided(pod: PodFacts, faultyNodes: FaultyNodes = { avoided: [], retried: [] }, seconds = 0) {
  const says = { state: 'Gathering', trainersReady: 0 };
  const facts = someFacts({ job, pods: [pod], says, now: startedAt + 1000 * seconds });
  const trainer = { replicas: 2, refusal: null, faultyNodes, requiresGpuModel: true };
  return reconcile({ ...facts, deployments: new Map(facts.deployments).set('trainer', trainer) });
}

it('a refused trainer gives its GPU back, even on a node that the job has tried again', () => {
  for (const retried of [[], ['a']])
    assert.deepEqual(decided(refused, { avoided: [], retried }).relocation, { nodes: avoiding, pods: [refused] });
});

it("its node is not avoided if the pod did not yet ask for the job's GPU model", () => {
  const { nodes, pods } = decided({ ...refused, requiresGpuModel: false }).relocation ?? {};
  assert.deepEqual([nodes?.avoided, pods?.length], [[], 1]);
});

it('its replacement waits five minutes for another node, and the status keeps the refusal', () => {
  const unschedulable = { isReady: false, isRunning: false, problem: { reason: 'Unschedulable', message: '' } };
  const waiting = aPod('trainer', { ...unschedulable, awaitsOtherNodeSince: startedAt });
  const { relocation, status } = decided(waiting, avoiding, 299);
  assert.equal(relocation, null);
  assert.match(conditionText(status, 'Running'), /^False EngineClassMismatch.*driver 580.*allow-engine-change=true/);
  assert.match(conditionText(status, 'Degraded'), /^True EngineClassMismatch.*avoid a$/);
  assert.deepEqual(decided(waiting, avoiding, 300).relocation?.nodes, { avoided: [], retried: ['a'] });
  const pending = decided(aPod('trainer', { ...unschedulable, requiresGpuModel: true })).status;
  assert.match(conditionText(pending, 'Running'), /gpu\.product=L4/);
});
