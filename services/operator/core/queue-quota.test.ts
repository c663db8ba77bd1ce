import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { aJob, aPod, type SomeFacts, someFacts } from '../testing/some-facts.ts';
import type { AdditionFacts, CoordinatorStatus, WorkloadFacts } from './facts.ts';
import type { QueueStep } from './queue.ts';
import { type Decision, reconcile } from './reconcile.ts';

interface Situation {
  /** Number of trainers that the job asks for. */
  readonly replicas: number;
  /** Number of trainers that work. */
  readonly working?: number;
  /** By default, the first Workload has quota for two trainers. */
  readonly first?: Partial<WorkloadFacts>;
  /** Additions are admitted for two trainers, and called more-1, more-2 and so on. */
  readonly more?: readonly Partial<AdditionFacts>[];
  readonly queue?: string | null;
  readonly says?: Partial<CoordinatorStatus>;
  readonly facts?: SomeFacts;
}

const problem = { reason: 'WaitingForQuota', message: 'waits in the queue team: insufficient unused quota for cpu' };
const admitted = { state: 'admitted', isActive: true, hasStarted: true, trainers: 2, problem } as const;
const waiting = { state: 'waiting', hasStarted: false } as const;
const evicted = { state: 'evicted' } as const;

function decided({ replicas, working = 2, first, more = [], queue = 'team', says, facts }: Situation): Decision {
  const trainers = Array.from({ length: working }, (_, at) => aPod('trainer', { name: `trainer-${at}` }));
  return reconcile(
    someFacts({
      job: aJob({ trainers: { ...aJob().spec.trainers, replicas } }),
      queue: {
        name: queue,
        workload: { ...admitted, name: 'first', matchesSpec: true, canGrow: true, ...first },
        additions: more.map((one, at) => ({ ...admitted, name: `more-${at + 1}`, isElsewhere: false, ...one })),
      },
      pods: [aPod('broker'), aPod('coordinator'), ...trainers],
      replicas: { trainer: working },
      says: { trainersReady: working, trainersAsked: working, ...says },
      ...facts,
    }),
  );
}

const add = (trainers: number): QueueStep => ({ kind: 'add', trainers });
const shrink = (name: string, trainers: number): QueueStep => ({ kind: 'shrink', name, trainers });
const to = (kind: 'start' | 'giveBack' | 'withdraw' | 'decline', name = 'more-1'): QueueStep => ({ kind, name });
const suspended = { job: aJob({ suspend: true }) };
const pending = Array.from({ length: 2 }, () => aPod('trainer', { isReady: false, isRunning: false }));

describe('the quota of a job', () => {
  const cases: readonly [what: string, situation: Situation, step: QueueStep | null][] = [
    ['stays while it fits', { replicas: 2 }, null],
    ['is asked to grow by what is missing', { replicas: 5 }, add(3)],
    ['is not asked to grow before the job trains', { replicas: 5, first: { hasStarted: false } }, 'start'],
    ['is not asked to grow while the job is prepared', { replicas: 5, working: 0 }, null],
    ['is asked for once', { replicas: 4, more: [waiting] }, null],
    [
      'is not asked to grow for a suspended job',
      { replicas: 5, facts: { job: aJob({ suspend: true, trainers: { ...aJob().spec.trainers, replicas: 5 } }) } },
      null,
    ],
    ['is asked to grow further behind the older request', { replicas: 5, more: [waiting] }, add(1)],
    ['loses its newest request first', { replicas: 4, more: [waiting, waiting] }, to('withdraw', 'more-2')],
    ['loses a request that is too large', { replicas: 3, more: [{ state: 'reserved' }] }, to('withdraw')],
    ['is not in use before its pods run', { replicas: 4, more: [{ hasStarted: false }] }, null],
    [
      'is in use when they do',
      { replicas: 4, working: 4, more: [{ hasStarted: false }], says: { trainersReady: 2 } },
      to('start'),
    ],
    [
      'is in use when there is no work for more',
      { replicas: 4, more: [{ hasStarted: false }], says: { trainersMax: 2 } },
      to('start'),
    ],
    ['is kept while pods are in it', { replicas: 1, working: 4, more: [{}] }, null],
    [
      'is not in use by pods that only wait',
      { replicas: 4, more: [{ hasStarted: false }], facts: { pods: [...someFacts().pods, ...pending] } },
      null,
    ],
    ['loses an addition that is just what it has too much', { replicas: 2, more: [{}] }, to('withdraw')],
    ['is declined once', { replicas: 4, more: [{ isElsewhere: true, isActive: false }] }, null],
    ['is kept while all of it is evicted', { replicas: 4, working: 4, first: evicted, more: [evicted] }, null],
    ['is kept for pods that are to come', { replicas: 2, more: [{}], facts: { replicas: { trainer: 4 } } }, null],
    ['shrinks in its newest part', { replicas: 5, working: 5, more: [{}, {}] }, shrink('more-2', 1)],
    ['loses an addition that is empty', { replicas: 1, working: 1, more: [{}] }, to('withdraw')],
    ['shrinks below what was admitted first', { replicas: 1, working: 1 }, shrink('first', 1)],
    ['grows again after that', { replicas: 2, working: 1, first: { trainers: 1 } }, add(1)],
    ['is kept after an eviction until its pods are gone', { replicas: 4, working: 3, more: [evicted] }, null],
    ['goes back into the queue then', { replicas: 4, more: [evicted] }, to('giveBack')],
    ['is declined on other nodes', { replicas: 4, more: [{ isElsewhere: true }] }, to('decline')],
    ['is not asked for again after that', { replicas: 4, more: [{ ...waiting, isActive: false }] }, null],
    ['loses an addition that somebody has finished', { replicas: 4, more: [{ state: 'finished' }] }, to('withdraw')],
    ['does not grow where a check has placed the pods', { replicas: 4, first: { canGrow: false } }, null],
    ['does not shrink there either', { replicas: 1, working: 1, first: { canGrow: false } }, null],
    ['loses its requests when the job is evicted', { replicas: 4, first: evicted, more: [waiting] }, to('withdraw')],
    ['is kept while an evicted job stores its state', { replicas: 4, working: 4, first: evicted, more: [{}] }, null],
    [
      'goes with the trainers of a suspended job',
      { replicas: 4, working: 0, more: [{}], facts: suspended },
      to('withdraw'),
    ],
    [
      'goes with the trainers of a job that is over',
      { replicas: 4, working: 0, more: [{}], says: { state: 'Succeeded' } },
      to('withdraw'),
    ],
    ['goes when the job names no queue any more', { replicas: 4, working: 4, more: [{}], queue: null }, to('withdraw')],
  ];
  for (const [what, situation, step] of cases) {
    it(what, () => assert.deepEqual(decided(situation).queueStep, step));
  }
});

describe('a job that asks for more trainers', () => {
  const cases: readonly [what: string, situation: Situation, scale: number | null, pods: number, said: RegExp][] = [
    ['trains on while it asks', { replicas: 4 }, null, 2, /^WaitingForQuota: 2 of 2 .*; requesting more$/],
    [
      'says why it waits',
      { replicas: 4, more: [waiting] },
      null,
      2,
      /^WaitingForQuota: .*; request for 2 more: waits in the queue team: insufficient/,
    ],
    ['gets those that are admitted', { replicas: 6, more: [{}, waiting] }, 4, 4, /^TrainersStarting: 2 of 4/],
    ['releases those that are evicted', { replicas: 4, working: 4, more: [evicted] }, 2, 4, /^TrainersLeaving/],
    [
      'gets none on other nodes, and says what helps',
      { replicas: 4, more: [{ isElsewhere: true }] },
      null,
      2,
      /Workload more-1.* other nodes; .* 4 trainers, suspend/,
    ],
    [
      'says that somebody has stopped its request',
      { replicas: 4, more: [{ ...waiting, isActive: false }] },
      null,
      2,
      /Workload more-1\) was deactivated/,
    ],
  ];
  for (const [what, situation, scale, pods, said] of cases) {
    it(what, () => {
      const { request, replicas, status } = decided(situation);
      const { reason, message } = status.conditions.find(({ type }) => type === 'Resizing') ?? {};
      assert.deepEqual(request, scale && { kind: 'scale', replicas: scale });
      assert.deepEqual([replicas.trainer, status.state], [pods, 'Training']);
      assert.match(`${reason}: ${message}`, said);
    });
  }

  it('is suspended to release quota that its minimum needs', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 4, min: 3 } });
    assert.deepEqual(decided({ replicas: 4, working: 4, more: [evicted], facts: { job } }).request, {
      kind: 'suspend',
    });
  });

  it('trains on where its minimum is left after an eviction', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 4, min: 2 } });
    const { request } = decided({ replicas: 4, working: 4, more: [evicted], facts: { job } });
    assert.deepEqual(request, { kind: 'scale', replicas: 2 });
  });

  it('autoscales beyond its quota only if the quota can grow', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, autoscale: {} } });
    const says = { advice: { trainers: 4 } as CoordinatorStatus['advice'] };
    const rescale = (canGrow: boolean) => decided({ replicas: 2, first: { canGrow }, says, facts: { job } }).rescale;
    assert.deepEqual([rescale(true), rescale(false)], [4, null]);
  });
});
