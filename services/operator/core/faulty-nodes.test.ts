import assert from 'node:assert/strict';
import { it } from 'node:test';
import { annotations } from '@thaw/cluster/names.ts';
import { aJob, aPod, conditionText, someFacts } from '../testing/some-facts.ts';
import type { Facts, FaultyNodes, PodFacts } from './facts.ts';
import { noFaultyNodes } from './faulty-nodes.ts';
import { podFacts } from './pod-facts.ts';
import { reconcile } from './reconcile.ts';

const faults = [{ trainer: 'failed', node: 'bad', code: 'StorageFailed', message: 'the disk is full' }];
const problem = { reason: 'StorageFailed', message: 'the disk is full' };
const failed = aPod('trainer', { name: 'failed', node: 'bad', isReady: false, restarts: 1, problem });
const healthy = aPod('trainer', { name: 'healthy', node: 'good' });
const neighbor = { ...healthy, node: 'bad' };
const [avoided, retried] = [
  { avoided: ['bad'], retried: [] },
  { avoided: [], retried: ['bad'] },
];

function pending(seconds: number, marks: Record<string, string> = { [annotations.avoidedNodes]: 'bad' }): PodFacts {
  const lastTransitionTime = new Date(someFacts().now - 1000 * seconds).toISOString();
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', lastTransitionTime }];
  const metadata = { name: 'pending', namespace: 'team', annotations: marks };
  return podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, status: { conditions } });
}

function factsWith(pods: readonly PodFacts[], faultyNodes = noFaultyNodes): Facts {
  const facts = someFacts({ pods, says: { faults, trainersReady: pods.filter(({ isReady }) => isReady).length } });
  return {
    ...facts,
    deployments: new Map(facts.deployments).set('trainer', { replicas: 2, refusal: null, faultyNodes }),
  };
}

const cases: readonly [what: string, facts: Facts, expected: [FaultyNodes, ...string[]] | null][] = [
  ['only the failed pod is replaced', factsWith([failed, healthy, neighbor]), [avoided, 'failed']],
  ["a job's only trainer is replaced", factsWith([failed]), [avoided, 'failed']],
  ['a neighbor with the same error is replaced', factsWith([{ ...failed, name: 'next' }]), [avoided, 'next']],
  ['a neighbor that is starting stays', factsWith([{ ...neighbor, isReady: false }]), null],
  ['a pod that has recovered stays', factsWith([{ ...failed, isReady: true }]), null],
  ['a pod is deleted once', factsWith([{ ...failed, isDeleting: true }], avoided), null],
  [
    'earlier nodes stay avoided',
    factsWith([failed], { avoided: ['old'], retried: [] }),
    [{ avoided: ['old', 'bad'], retried: [] }, 'failed'],
  ],
  ['the replacement waits for an autoscaler', factsWith([healthy, pending(299)], avoided), null],
  ['the node is retried if no other appears', factsWith([healthy, pending(300)], avoided), [retried, 'pending']],
  ["a cluster's only node is retried soon", factsWith([neighbor, pending(15)], avoided), [retried, 'pending']],
  ['a pod that was pending before stays', factsWith([pending(999, {})], avoided), null],
  ['a retried node is avoided again', factsWith([healthy, failed], retried), [avoided, 'failed']],
  ['a pod restarts in place if the job has no other node', factsWith([neighbor, failed], retried), null],
  ['a suspending job replaces nothing', { ...factsWith([failed]), job: aJob({ suspend: true }) }, null],
];

for (const [what, facts, expected] of cases) {
  it(`after a node's fault, ${what}`, () => {
    const { relocation } = reconcile(facts);
    assert.deepEqual(relocation && [relocation.nodes, ...relocation.pods.map(({ name }) => name)], expected);
  });
}

it('the status names a faulty node and its error until the node is tried again', () => {
  const degraded = (facts: Facts): string => conditionText(reconcile(facts).status, 'Degraded');
  for (const facts of [factsWith([failed, neighbor]), factsWith([healthy], avoided), factsWith([neighbor], avoided)])
    assert.match(degraded(facts), /^True StorageFailed: .*node bad: the disk is full/);
  const resuming = factsWith([{ ...neighbor, isReady: false }]);
  for (const facts of [factsWith([neighbor], retried), resuming]) assert.match(degraded(facts), /^False/);
  const killed = { ...healthy, restarts: 1, problem: { reason: 'OutOfMemory', message: 'killed' } };
  assert.match(degraded(factsWith([killed], avoided)), /^True OutOfMemory: .*node bad/);
  assert.match(pending(1).problem?.message ?? '', /avoids.* bad/);
});

it('a crash loop fails a job only if no trainer on another node is working or loading', () => {
  const looping = { ...failed, restarts: 6, exitedSoonAfterStart: true };
  const others = [healthy, { ...healthy, isReady: false }, { ...looping, node: 'good' }, pending(1)];
  const states = others.map((other) => reconcile(factsWith([looping, other], retried)).status.state);
  assert.deepEqual(states, ['Training', 'Training', 'Failed', 'Failed']);
});
