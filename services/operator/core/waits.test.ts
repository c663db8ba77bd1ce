import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aPod, someFacts } from '../testing/some-facts.ts';
import { reconcile } from './reconcile.ts';

function decided(reason: string, isBrokerReady = true) {
  const pods = [aPod('broker', { isReady: isBrokerReady }), aPod('coordinator', { isReady: false })];
  const coordinator = {
    reported: null,
    isReachable: false,
    waitsFor: { reason, message: 'kubectl apply -n NAMESPACE' },
  };
  const { status, replicas } = reconcile({ ...someFacts({ pods, replicas: { trainer: 0 } }), coordinator });
  const running = status.conditions.find(({ type }) => type === 'Running');
  return [status.state, running?.reason, running?.message, replicas.trainer];
}

it("a job's status explains why no trainers start while the data or the broker is unavailable", () => {
  assert.deepEqual(decided('NotUploaded'), ['Pending', 'NotUploaded', 'kubectl apply -n team', 0]);
  assert.deepEqual(decided('BrokerUnreachable'), ['Preparing', 'BrokerUnreachable', 'kubectl apply -n team', 0]);
});

it("a job's status does not report an unreachable broker while the broker pod is starting", () => {
  assert.equal(decided('BrokerUnreachable', false)[1], 'Preparing');
});

it('a broker whose pod has just become ready gets a grace period before it is reported as unreachable', () => {
  const facts = someFacts({ replicas: { trainer: 0 } });
  const pods = [aPod('coordinator', { isReady: false }), aPod('broker', { readyAt: facts.now - 2000 })];
  const coordinator = { reported: null, isReachable: false, waitsFor: { reason: 'BrokerUnreachable', message: '' } };
  assert.equal(reconcile({ ...facts, pods, coordinator }).status.reason, undefined);
});

it("a job's status reports a broker that is still unreachable ten seconds after its pod became ready", () => {
  const facts = someFacts({ replicas: { trainer: 0 } });
  const coordinator = { reported: null, isReachable: false, waitsFor: { reason: 'BrokerUnreachable', message: '' } };
  const reasonAfter = (milliseconds: number) =>
    reconcile({ ...facts, pods: [aPod('broker', { readyAt: facts.now - milliseconds })], coordinator }).status.reason;
  assert.deepEqual([9999, 10_000].map(reasonAfter), ['Starting', 'BrokerUnreachable']);
});

it("a job's status reports a missing dataset even while the broker is starting", () => {
  assert.equal(decided('NotUploaded', false)[1], 'NotUploaded');
});

it('a job is Pending until its coordinator runs, even if its broker is ready', () => {
  assert.equal(reconcile(someFacts({ pods: [aPod('broker')], says: null })).status.state, 'Pending');
});
