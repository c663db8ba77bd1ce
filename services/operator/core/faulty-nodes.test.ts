import assert from 'node:assert/strict';
import { it } from 'node:test';
import { annotations } from '@thaw/cluster/names.ts';
import type { ContainerStatus, Pod } from '../objects/kubernetes.ts';
import { aJob, aPod, conditionText, someFacts } from '../testing/some-facts.ts';
import type { Facts, FaultyNodes, PodFacts } from './facts.ts';
import { noFaultyNodes } from './faulty-nodes.ts';
import { partitionByLiveness } from './gone-pods.ts';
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

const time = new Date(someFacts().now).toISOString();

function podWith(status: NonNullable<Pod['status']>): Pod {
  const metadata = { name: 'silent', namespace: 'team', creationTimestamp: time };
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: { nodeName: 'bad' }, status };
}

function containerWith(status: Partial<ContainerStatus>): PodFacts {
  return podFacts(podWith({ containerStatuses: [{ name: 'trainer', restartCount: 0, ...status }] }));
}

const exited = (restartCount: number, reason = 'Error', message = 'F0000 Unexpected Event status: 1'): PodFacts =>
  containerWith({
    restartCount,
    lastState: { terminated: { exitCode: 134, reason, message, startedAt: time, finishedAt: time } },
  });
const withGpu = (health: string): PodFacts =>
  containerWith({
    state: { running: {} },
    allocatedResourcesStatus: [{ name: 'nvidia.com/gpu', resources: [{ resourceID: 'GPU-0', health }] }],
  });
const rejected = (reason: string, nodes?: FaultyNodes): Facts => ({
  ...factsWith([], nodes),
  ...partitionByLiveness([podWith({ phase: 'Failed', reason })], someFacts().now),
});
const fourAvoided = { avoided: [...'abcd'], retried: [] };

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
  ['a pod restarts in place after two aborts', factsWith([exited(1)]), null],
  ['a pod is replaced after three aborts', factsWith([exited(2)]), [avoided, 'silent']],
  ['a pod that exceeds its memory limit stays', factsWith([exited(2, 'OOMKilled')]), null],
  ['a pod that crashes on every node stops moving', factsWith([exited(2)], fourAvoided), null],
  [
    'a pod keeps moving while others train',
    factsWith([healthy, exited(2)], fourAvoided),
    [{ avoided: [...'abcd', 'bad'], retried: [] }, 'silent'],
  ],
  ['a pod whose container cannot start is replaced', factsWith([exited(0, 'StartError')]), [avoided, 'silent']],
  [
    'a pod whose container cannot be created is replaced',
    factsWith([containerWith({ state: { waiting: { reason: 'CreateContainerError' } } })]),
    [avoided, 'silent'],
  ],
  ['a pod with an unhealthy GPU is replaced', factsWith([withGpu('Unhealthy')]), [avoided, 'silent']],
  ['a pod whose GPU has an unknown health stays', factsWith([withGpu('Unknown')]), null],
  ['a node that rejects pods is avoided', rejected('UnexpectedAdmissionError'), [avoided, 'silent']],
  [
    'the only node is avoided again if it rejects pods',
    rejected('UnexpectedAdmissionError', retried),
    [avoided, 'silent'],
  ],
  ['a node that evicts a pod is not avoided', rejected('Evicted'), null],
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

it('the status names an avoided node whose fault no trainer has reported', () => {
  assert.match(
    conditionText(reconcile(factsWith([healthy], fourAvoided)).status, 'Degraded'),
    /^True NodeFaulty.*a, b/,
  );
});

const otherDriver = exited(20, 'Error', 'error [EngineClassMismatch] driver 580');

it('a job whose trainers have another driver waits, and names the annotation', () => {
  for (const isRunning of [false, true]) {
    const { status } = reconcile(
      someFacts({ pods: [{ ...otherDriver, isRunning }], says: { state: 'Gathering', trainersReady: 0 } }),
    );
    assert.equal(status.state, 'Gathering');
    assert.match(conditionText(status, 'Running'), /^False EngineClassMismatch.*driver 580.*allow-engine-change=true/);
  }
});

it('a job starts without a trainer that has another driver or cannot start', () => {
  for (const pod of [otherDriver, exited(0, 'StartError')]) {
    const { request } = reconcile(someFacts({ pods: [healthy, pod], says: { state: 'Gathering', trainersReady: 1 } }));
    assert.deepEqual(request, { kind: 'scale', replicas: 1 });
  }
});
