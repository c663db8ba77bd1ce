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

const cases: readonly [what: string, situation: Situation, step: QueueStep | null][] = [
  ['is unchanged while it matches the trainer count', { replicas: 2 }, null],
  ['is extended by a request for the missing trainers', { replicas: 5 }, add(3)],
  ['is not extended before the first Workload has started', { replicas: 5, first: { hasStarted: false } }, 'start'],
  ['is not extended while the job is preparing', { replicas: 5, working: 0 }, null],
  ['is not requested twice for the same trainers', { replicas: 4, more: [waiting] }, null],
  [
    'is not extended for a suspended job',
    { replicas: 5, facts: { job: aJob({ suspend: true, trainers: { ...aJob().spec.trainers, replicas: 5 } }) } },
    null,
  ],
  ['is extended by a second request if the pending request is too small', { replicas: 5, more: [waiting] }, add(1)],
  [
    'is reduced by withdrawing the newest pending request first',
    { replicas: 4, more: [waiting, waiting] },
    to('withdraw', 'more-2'),
  ],
  [
    'is reduced by withdrawing a request that is too large',
    { replicas: 3, more: [{ state: 'reserved' }] },
    to('withdraw'),
  ],
  [
    'is not marked as started for extra trainers before their pods run',
    { replicas: 4, more: [{ hasStarted: false }] },
    null,
  ],
  [
    'is marked as started for extra trainers once their pods run',
    { replicas: 4, working: 4, more: [{ hasStarted: false }], says: { trainersReady: 2 } },
    to('start'),
  ],
  [
    'is marked as started if the job cannot use the extra trainers',
    { replicas: 4, more: [{ hasStarted: false }], says: { trainersMax: 2 } },
    to('start'),
  ],
  ['is kept while surplus trainer pods still use it', { replicas: 1, working: 4, more: [{}] }, null],
  [
    'is not marked as started for pending pods',
    { replicas: 4, more: [{ hasStarted: false }], facts: { pods: [...someFacts().pods, ...pending] } },
    null,
  ],
  ['is reduced by withdrawing an extra Workload that equals the surplus', { replicas: 2, more: [{}] }, to('withdraw')],
  [
    'is not declined again for a deactivated extra Workload',
    { replicas: 4, more: [{ isElsewhere: true, isActive: false }] },
    null,
  ],
  [
    'is kept while pods remain after all Workloads are evicted',
    { replicas: 4, working: 4, first: evicted, more: [evicted] },
    null,
  ],
  [
    'is kept for replicas whose pods do not exist yet',
    { replicas: 2, more: [{}], facts: { replicas: { trainer: 4 } } },
    null,
  ],
  [
    'is reduced by shrinking the newest extra Workload',
    { replicas: 5, working: 5, more: [{}, {}] },
    shrink('more-2', 1),
  ],
  ['is reduced by withdrawing an unused extra Workload', { replicas: 1, working: 1, more: [{}] }, to('withdraw')],
  ['can shrink below the initial admission', { replicas: 1, working: 1 }, shrink('first', 1)],
  ['can be extended again after shrinking', { replicas: 2, working: 1, first: { trainers: 1 } }, add(1)],
  ['is kept after an eviction until its pods are gone', { replicas: 4, working: 3, more: [evicted] }, null],
  ['of an evicted extra Workload is released once its pods are gone', { replicas: 4, more: [evicted] }, to('giveBack')],
  [
    'is declined if an extra Workload is admitted on other nodes',
    { replicas: 4, more: [{ isElsewhere: true }] },
    to('decline'),
  ],
  [
    'is not requested again after an extra Workload is deactivated',
    { replicas: 4, more: [{ ...waiting, isActive: false }] },
    null,
  ],
  [
    'is reduced by withdrawing an extra Workload that was marked as finished',
    { replicas: 4, more: [{ state: 'finished' }] },
    to('withdraw'),
  ],
  ['is not extended if an admission check placed the pods', { replicas: 4, first: { canGrow: false } }, null],
  [
    'does not shrink if an admission check placed the pods',
    { replicas: 1, working: 1, first: { canGrow: false } },
    null,
  ],
  [
    'has its pending requests withdrawn when the job is evicted',
    { replicas: 4, first: evicted, more: [waiting] },
    to('withdraw'),
  ],
  ['is kept while an evicted job saves a checkpoint', { replicas: 4, working: 4, first: evicted, more: [{}] }, null],
  [
    'for extra trainers is withdrawn once a suspended job has no trainers',
    { replicas: 4, working: 0, more: [{}], facts: suspended },
    to('withdraw'),
  ],
  [
    'for extra trainers is withdrawn once a finished job has no trainers',
    { replicas: 4, working: 0, more: [{}], says: { state: 'Succeeded' } },
    to('withdraw'),
  ],
  [
    'for extra trainers is withdrawn when the queue label is removed',
    { replicas: 4, working: 4, more: [{}], queue: null },
    to('withdraw'),
  ],
];

describe('the Kueue quota of a job', () => {
  for (const [what, situation, step] of cases) {
    it(what, () => assert.deepEqual(decided(situation).queueStep, step));
  }
});

describe('a Kueue-managed job that needs more quota', () => {
  const cases: readonly [what: string, situation: Situation, scale: number | null, pods: number, said: RegExp][] = [
    [
      'keeps training while it requests quota',
      { replicas: 4 },
      null,
      2,
      /^WaitingForQuota: 2 of 2 .*; requesting more$/,
    ],
    [
      'reports why the request is waiting',
      { replicas: 4, more: [waiting] },
      null,
      2,
      /^WaitingForQuota: .*; request for 2 more: waits in the queue team: insufficient/,
    ],
    ['scales up to the admitted trainers', { replicas: 6, more: [{}, waiting] }, 4, 4, /^TrainersStarting: 2 of 4/],
    [
      'releases the trainers whose quota is evicted',
      { replicas: 4, working: 4, more: [evicted] },
      2,
      4,
      /^TrainersLeaving/,
    ],
    [
      'does not use quota on other nodes, and reports a remedy',
      { replicas: 4, more: [{ isElsewhere: true }] },
      null,
      2,
      /Workload more-1.* other nodes; .* 4 trainers, suspend/,
    ],
    [
      'reports that its request was deactivated',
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

  it('is suspended if Kueue takes back so much quota that fewer than trainers.min can run', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 4, min: 3 } });
    assert.deepEqual(decided({ replicas: 4, working: 4, more: [evicted], facts: { job } }).request, {
      kind: 'suspend',
    });
  });

  it('scales down and keeps training if the remaining quota still covers trainers.min', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 4, min: 2 } });
    const { request } = decided({ replicas: 4, working: 4, more: [evicted], facts: { job } });
    assert.deepEqual(request, { kind: 'scale', replicas: 2 });
  });

  it('is autoscaled up only if Kueue allows the job to grow', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, autoscale: {} } });
    const says = { advice: { trainers: 4 } as CoordinatorStatus['advice'] };
    const rescale = (canGrow: boolean) => decided({ replicas: 2, first: { canGrow }, says, facts: { job } }).rescale;
    assert.deepEqual([rescale(true), rescale(false)], [4, null]);
  });
});
