import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { aJob, aPod, conditionText, type SomeFacts, someFacts } from '../testing/some-facts.ts';
import type { QueueFacts, WorkloadFacts } from './facts.ts';
import { type QueueStep, queueStep } from './queue.ts';
import { type Decision, reconcile } from './reconcile.ts';

const problem = { reason: 'WaitingForQuota', message: 'waits in the queue team: insufficient unused quota for cpu' };

function inQueue(workload: Partial<WorkloadFacts> | null, name: string | null = 'team'): QueueFacts {
  const made = {
    name: 'digits',
    canGrow: true,
    state: 'waiting',
    isActive: true,
    matchesSpec: true,
    hasStarted: false,
    trainers: 2,
    problem,
  } as const;
  return { name, workload: workload && { ...made, ...workload }, additions: [] };
}

const noPods: SomeFacts = { pods: [], says: null, replicas: { broker: 0, coordinator: 0, trainer: 0 } };
const admitted = { state: 'admitted', hasStarted: true } as const;
const suspended = aJob({ suspend: true });
const over = { ...noPods, says: { state: 'Succeeded' } } as const;

function decided(queue: QueueFacts, changes: SomeFacts = {}): Decision {
  return reconcile(someFacts({ queue, ...changes }));
}

describe('a job in a Kueue queue', () => {
  it("has no pods or other objects before admission, and reports Kueue's reason for the wait", () => {
    const { needsObjects, replicas, status } = decided(inQueue({}), noPods);
    assert.deepEqual([needsObjects, replicas], [false, { broker: 0, coordinator: 0, trainer: 0 }]);
    assert.equal(conditionText(status, 'Running'), `False ${problem.reason}: ${problem.message}`);
    assert.deepEqual([status.state, status.trainers.readyOfWanted], ['Queued', '0/0']);
  });

  it('starts when it is admitted', () => {
    const { needsObjects, replicas } = decided(inQueue({ state: 'admitted' }), noPods);
    assert.deepEqual([needsObjects, replicas], [true, { broker: 1, coordinator: 1, trainer: 0 }]);
  });

  it('is no longer limited by Kueue once its queue label is removed', () => {
    for (const workload of [{}, { ...admitted, trainers: 1 }]) {
      const { status, request } = decided(inQueue(workload, null));
      assert.deepEqual([status.state, status.trainers.readyOfWanted, request], ['Training', '2/2', null]);
    }
  });

  it('is suspended when it is evicted, and resumes from its checkpoint', () => {
    const evicted = inQueue({ state: 'evicted', problem: { reason: 'Preempted', message: 'for another' } });
    const first = decided(evicted);
    assert.deepEqual(
      [first.request, first.replicas.trainer, first.status.state],
      [{ kind: 'suspend' }, 2, 'Suspending'],
    );
    assert.equal(conditionText(first.status, 'Running'), 'False Preempted: for another');
    assert.equal(decided(evicted, { says: { state: 'Suspended', trainersReady: 0 } }).replicas.trainer, 0);
    const again = decided(inQueue(admitted), { says: { state: 'Suspended' }, replicas: { trainer: 0 } });
    assert.deepEqual([again.request, again.replicas.trainer], [{ kind: 'resume' }, 2]);
  });

  it('runs only as many trainers as its Kueue quota covers', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 4 } });
    const { replicas, request, status } = decided(inQueue({ ...admitted, canGrow: false }), { job });
    assert.deepEqual([replicas.trainer, request], [2, null]);
    assert.match(conditionText(status, 'Resizing'), /^True WaitingForQuota: 2 of 2 .* 4 trainers, suspend/);
  });
});

describe('a Kueue Workload', () => {
  const services = [aPod('broker'), aPod('coordinator', { isReady: false })];
  const preparing = { pods: services, says: null, replicas: { trainer: 0 } };
  const gathering = (...running: boolean[]): SomeFacts => ({
    pods: [...services, ...running.map((isRunning) => aPod('trainer', { isReady: false, isRunning }))],
    says: { state: 'Gathering', trainersReady: 0 },
  });
  const needsTwo = aJob({ trainers: { ...aJob().spec.trainers, min: 2 } });
  const unready = inQueue({ state: 'admitted' });

  it('is not marked PodsReady while the job waits for its data to be uploaded', () => {
    const coordinator = { reported: null, isReachable: false, waitsFor: { reason: 'NotUploaded', message: '' } };
    assert.equal(queueStep({ ...someFacts({ ...preparing, queue: unready }), coordinator }, null), null);
  });

  const cases: readonly [what: string, queue: QueueFacts, facts: SomeFacts, step: QueueStep | null][] = [
    ['is created for a job with a queue label', inQueue(null), noPods, 'ask'],
    ['is not created while pods that started without it still exist', inQueue(null), {}, null],
    ['is not created for a suspended job', inQueue(null), { ...noPods, job: suspended }, null],
    ['is not created for a finished job', inQueue(null), over, null],
    ['is not created for a job without a queue label', inQueue(null, null), noPods, null],
    ['is not updated while it matches its job', inQueue({}), noPods, null],
    ['is updated if its job changes while it is pending', inQueue({ matchesSpec: false }), noPods, 'renew'],
    ['is not updated once quota is reserved', inQueue({ state: 'reserved', matchesSpec: false }), noPods, null],
    ['is marked PodsReady when its job trains', inQueue({ state: 'admitted' }), {}, 'start'],
    ['is marked PodsReady only once', inQueue(admitted), {}, null],
    ['is not ready without a coordinator', unready, { ...preparing, pods: [aPod('broker')] }, null],
    ['is not ready without a broker', unready, { ...preparing, pods: [aPod('coordinator')] }, null],
    ['is ready while the coordinator prepares the data', unready, preparing, 'start'],
    ['loses PodsReady while no trainer is scheduled', inQueue(admitted), gathering(false, false), 'stall'],
    ['loses PodsReady below trainers.min', inQueue(admitted), { ...gathering(true, false), job: needsTwo }, 'stall'],
    ['is ready again while trainers load the model', unready, gathering(true, false), 'start'],
    [
      'is not marked PodsReady after its job has ended',
      inQueue({ state: 'admitted' }),
      { says: { state: 'Succeeded' } },
      null,
    ],
    ['keeps its quota after an eviction until the last pod is gone', inQueue({ state: 'evicted' }), {}, null],
    ['is requeued after an eviction once all pods are gone', inQueue({ state: 'evicted' }), noPods, 'giveBack'],
    ['is deleted when the user suspends the job', inQueue(admitted), { ...noPods, job: suspended }, 'withdraw'],
    [
      'is kept for a suspended job if it was deactivated',
      inQueue({ isActive: false }),
      { ...noPods, job: suspended },
      null,
    ],
    ['is deleted when the queue label is removed', inQueue(admitted, null), {}, 'withdraw'],
    ['is marked Finished when its job ends', inQueue(admitted), over, 'finish'],
    ['is marked Finished only once', inQueue({ state: 'finished' }), over, null],
    ['is deleted if it is Finished but its job is not', inQueue({ state: 'finished' }), noPods, 'withdraw'],
    ['that is Finished before its job is kept until the pods are gone', inQueue({ state: 'finished' }), {}, null],
  ];
  for (const [what, queue, facts, step] of cases) {
    it(what, () => assert.equal(decided(queue, facts).queueStep, step));
  }
});
