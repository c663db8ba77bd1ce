// Terminated and lost pods that the API server still lists, as in Kubernetes 1.37, and their effect on the job.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ConditionType, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { labels, type PodRole } from '@thaw/cluster/names.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import type { Pod } from '../objects/kubernetes.ts';
import { aJob, aPod, type SomeFacts, someFacts, startedAt } from '../testing/some-facts.ts';
import { partitionByLiveness } from './gone-pods.ts';
import { reconcile } from './reconcile.ts';

const now = startedAt + 60_000;
const at = (seconds: number): string => new Date(now + seconds * 1000).toISOString();

function pod(role: PodRole, status: Pod['status'], deletionTimestamp?: string): Pod {
  const claim = { persistentVolumeClaim: { claimName: 'digits-0a1b2-broker' } };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `digits-0a1b2-${role}-z`,
      namespace: 'team',
      labels: { [labels.role]: role },
      ...(deletionTimestamp && { deletionTimestamp }),
    },
    spec: { nodeName: 'node-7', volumes: role === 'broker' ? [claim] : [] },
    status: { startTime: at(-60), ...status },
  };
}

const running = { phase: 'Running', containerStatuses: [{ name: 'trainer', restartCount: 0, state: { running: {} } }] };
const ended = (reason: string, message: string) => ({ phase: 'Failed', reason, message });

const cases: readonly [what: string, pod: Pod, reason: string][] = [
  ['evicted', pod('trainer', ended('Evicted', 'The node was low on resource: memory.')), 'Evicted'],
  ['rejected by its node', pod('trainer', ended('UnexpectedAdmissionError', 'no GPU')), 'UnexpectedAdmissionError'],
  ['terminated by a node shutdown', pod('coordinator', ended('Terminated', 'node shutdown')), 'Terminated'],
  ['lost with its node', pod('trainer', running, at(-40)), 'NodeLost'],
  ['lost with its node and a volume', pod('broker', running, at(-40)), 'NodeLost'],
];

function condition({ conditions }: FineTuneJobStatus, type: ConditionType): string {
  const { status = '', reason = '' } = conditions.find((one) => one.type === type) ?? {};
  return `${status} ${reason}`;
}

for (const [what, gone, reason] of cases) {
  describe(`a pod that was ${what}`, () => {
    const found = partitionByLiveness([gone], now);
    const alone = (changes: SomeFacts) => reconcile(someFacts({ ...found, ...changes }));

    it('marks its job as Degraded for ten minutes', () => {
      const { status, replicas } = reconcile(someFacts({ gone: found.gone }));
      assert.equal(condition(status, 'Degraded'), `True ${reason}`);
      assert.equal(condition(status, 'Running'), 'True Training');
      assert.deepEqual([replicas.trainer, status.trainers.ready], [2, 2]);
      const later = reconcile(someFacts({ gone: found.gone.map((one) => ({ ...one, at: now - 601_000 })) }));
      assert.equal(condition(later.status, 'Degraded'), 'False AllWell');
    });

    it('does not delay the cleanup or suspension of its job', () => {
      const says = null;
      const zero = { trainer: 0, coordinator: 0, broker: 0 };
      const { status } = reconcile(someFacts({ says: { state: 'Succeeded' } }));
      const over = alone({ job: aJob({ ttlSecondsAfterFinished: 0 }, status), says, replicas: zero });
      assert.deepEqual([over.isDone, over.isExpired], [true, true]);
      const suspended = alone({ job: aJob({ suspend: true }), says, replicas: zero });
      assert.equal(condition(suspended.status, 'Suspended'), 'True Suspended');
      const ending = alone({ job: aJob({}, status), says });
      assert.deepEqual(ending.replicas, zero);
    });
  });
}

it('a pod that is only slightly past its termination grace period is not considered lost', () => {
  const { pods, gone } = partitionByLiveness([pod('trainer', running, at(-20)), pod('trainer', running, at(20))], now);
  assert.deepEqual([pods.length, gone.length], [2, 0]);
});

describe('a job whose broker runs on a failed node', () => {
  const { gone } = partitionByLiveness([pod('broker', running, at(-40))], now);
  const next = aPod('broker', { isReady: false, isRunning: false });

  it("reports NodeLost with the kubectl command that releases the broker's volume", () => {
    const { status, replicas } = reconcile(someFacts({ gone, pods: [next, aPod('coordinator'), aPod('trainer')] }));
    const { reason, message } = status.conditions.find(({ type }) => type === 'Running') ?? {};
    assert.equal(reason, 'NodeLost');
    assert.match(message ?? '', /kubectl taint node node-7 node.kubernetes.io\/out-of-service=nodeshutdown:NoExecute/);
    assert.deepEqual(replicas, { broker: 1, coordinator: 1, trainer: 2 });
  });

  it('does not fail while its trainers keep restarting because the broker is unreachable', () => {
    const problem = { reason: 'BrokerLost', message: 'not reachable for 600 s' };
    const trainer = aPod('trainer', {
      isReady: false,
      isRunning: false,
      restarts: 30,
      exitedSoonAfterStart: true,
      problem,
    });
    const facts = { gone, pods: [next, aPod('coordinator'), trainer], says: { trainersReady: 0 } };
    assert.equal(reconcile(someFacts(facts)).status.state, 'Training');
  });
});

describe('trainers that are evicted one after the other', () => {
  const evicted = (message: string, count: number, startTime = at(-60)) => {
    const one = pod('trainer', { ...ended('Evicted', message), startTime, conditions: [changed] });
    return partitionByLiveness(Array(count).fill(one), now).gone;
  };
  const changed = { type: 'Ready', status: 'False', lastTransitionTime: at(0) };
  const overLimit = 'Pod ephemeral local storage usage exceeds the total limit of containers 1Gi. ';
  const stateWith = (gone: SomeFacts['gone'], pods = [aPod('coordinator')]) =>
    reconcile(someFacts({ gone: gone ?? [], pods, says: { trainersReady: 0, state: 'Gathering' } })).status.state;

  it('fail their job if they keep exceeding a resource limit soon after startup', () => {
    assert.equal(stateWith(evicted(overLimit, 7)), 'Failed');
    assert.equal(stateWith(evicted(overLimit, 6)), 'Gathering');
    assert.equal(stateWith(evicted(overLimit, 7), [aPod('trainer')]), 'Gathering', 'another one is at work');
    assert.equal(stateWith(evicted(overLimit, 7, at(-3600))), 'Gathering', 'each got on for an hour');
  });

  it('do not fail their job if node pressure caused the evictions', () => {
    assert.equal(stateWith(evicted('The node was low on resource: memory.', 20)), 'Gathering');
  });
});

it('a pod that terminated because it was deleted is not reported as a failure', () => {
  const terminated = { exitCode: 143, message: 'WARNING: All log messages before absl::InitializeLog() is called' };
  const status = { phase: 'Failed', containerStatuses: [{ name: 'trainer', restartCount: 0, state: { terminated } }] };
  assert.deepEqual(partitionByLiveness([pod('trainer', status, at(10))], now), { pods: [], gone: [] });
  const [crashed] = partitionByLiveness([pod('trainer', status)], now).gone;
  assertMatches(crashed?.problem.message, /code 143: Error$/);
});

it('a pod whose volumes stay unmounted is reported with a kubectl describe hint', () => {
  const conditions = [{ type: 'PodReadyToStartContainers', status: 'False' }];
  const problemAfter = (seconds: number) =>
    partitionByLiveness([pod('coordinator', { phase: 'Pending', conditions, startTime: at(-seconds) })], now).pods[0]
      ?.problem;
  assert.equal(problemAfter(5), null);
  assert.match(
    problemAfter(30)?.message ?? '',
    /in use on another node.*kubectl describe pod digits-0a1b2-coordinator-z -n team/,
  );
});

it('a pod stuck in Terminating is considered lost 30 seconds after its grace period', () => {
  const lost = [-29.999, -30].map(
    (seconds) => partitionByLiveness([pod('trainer', running, at(seconds))], now).gone.length,
  );
  assert.deepEqual(lost, [0, 1]);
});

it("the operator lists a job's terminated pods newest first", () => {
  const evicted = ended('Evicted', 'no room');
  const terminated = { exitCode: 1, finishedAt: at(-10) };
  const pods = [
    pod('trainer', evicted),
    pod('trainer', { ...evicted, containerStatuses: [{ name: 'trainer', restartCount: 0, state: { terminated } }] }),
    // An eviction is reported even if somebody has deleted the pod since.
    pod(
      'trainer',
      { ...evicted, conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: at(-20) }] },
      at(5),
    ),
    pod('trainer', { phase: 'Succeeded', startTime: at(-30) }),
  ];
  const told = partitionByLiveness(pods, now).gone.map((one) => `${(now - one.at) / 1000} ${one.problem.reason}`);
  assert.deepEqual(told, ['10 Evicted', '20 Evicted', '30 PodEnded', '60 Evicted']);
});

it('a pod on an unresponsive node is reported as NodeLost', () => {
  const problem = { reason: 'NodeLost', message: /node-7 is not responding$/ };
  assertMatches(partitionByLiveness([pod('coordinator', running, at(-40))], now).gone, [
    {
      name: 'digits-0a1b2-coordinator-z',
      role: 'coordinator',
      node: 'node-7',
      at: now,
      exitedSoonAfterStart: false,
      isOverLimit: false,
      problem,
    },
  ]);
});

it('a pod rejected because its node is out of CPU is not reported as exceeding its own limit', () => {
  const pods = ['Evicted', 'OutOfcpu'].map((reason) => pod('trainer', ended(reason, 'usage exceeds the limit')));
  assert.deepEqual(
    partitionByLiveness(pods, now).gone.map(({ isOverLimit }) => isOverLimit),
    [true, false],
  );
});
