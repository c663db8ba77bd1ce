import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Condition, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { aJob, aPod, aVideoJob, type SomeFacts, someFacts, startedAt, whileCopying } from '../testing/some-facts.ts';
import type { EarlyWorkloadFacts, PreprocessingWorkloadFacts, WorkloadFacts } from './facts.ts';
import { handoverSecondsMax } from './queue-preprocessing.ts';
import { type Decision, reconcile } from './reconcile.ts';

interface Situation extends Omit<SomeFacts, 'queue'> {
  /** Admitted and started, unless it is null. */
  readonly preparation?: Partial<EarlyWorkloadFacts> | null;
  readonly preprocessing?: Partial<EarlyWorkloadFacts>;
  /** A second Workload for preprocessing pods. */
  readonly more?: Partial<PreprocessingWorkloadFacts>;
  readonly main?: Partial<WorkloadFacts>;
  readonly queue?: string | null;
}

const problem = { reason: 'WaitingForQuota', message: 'insufficient unused quota' };
const admitted = { state: 'admitted', isActive: true, hasStarted: true, matchesSpec: true, problem } as const;
const waiting = { state: 'waiting', hasStarted: false } as const;
const evicted = { state: 'evicted' } as const;
const now = startedAt + 3_600_000;
const base = [aPod('broker'), aPod('coordinator')];

function decided(situation: Situation): Decision {
  const { preparation = {}, preprocessing, more, main, queue = 'team', replicas, ...facts } = situation;
  const usable = { ...admitted, isElsewhere: false, createdAt: now };
  return reconcile(
    someFacts({
      job: aVideoJob(),
      queue: {
        name: queue,
        additions: [],
        workload: main ? { ...admitted, name: 'main', canGrow: true, trainers: 2, createdAt: now, ...main } : null,
        ...(preparation && { preparation: { ...admitted, name: 'prepare', pods: 2, ...preparation } }),
        preprocessing: [
          ...(preprocessing ? [{ ...usable, name: 'preprocess', pods: 3, ...preprocessing }] : []),
          ...(more ? [{ ...usable, name: 'more', pods: 2, ...more }] : []),
        ],
      },
      pods: base,
      replicas: { trainer: 0, preprocessor: 0, ...replicas },
      says: whileCopying(),
      now,
      ...facts,
    }),
  );
}

function jobWith(status: Condition['status'], secondsAgo = 0, reason = '') {
  const lastTransitionTime = new Date(now - 1000 * secondsAgo).toISOString();
  const conditions = [{ type: 'Preprocessing', status, reason, message: '', lastTransitionTime }];
  return aVideoJob({}, { conditions } as unknown as FineTuneJobStatus);
}

const empty = { pods: [], replicas: { broker: 0, coordinator: 0 }, says: null };
const working = { pods: [...base, aPod('preprocessor')], replicas: { preprocessor: 3 }, preprocessing: {} };
const nearly = { ...working, says: whileCopying({ holdsTrainers: false }) };
const done = { says: whileCopying({ holdsTrainers: false, podsWanted: 0 }) };
const plain = { says: { state: 'Gathering', trainersReady: 0 } };
const long = { ...waiting, createdAt: now - 1000 * handoverSecondsMax };
const one = { ...working, replicas: { preprocessor: 1 }, preprocessing: { pods: 1 } };
const three = { ...one, pods: [...base, ...Array(3).fill(aPod('preprocessor'))], replicas: { preprocessor: 3 } };
const stalled = {
  says: whileCopying({ holdsTrainers: false, podsWorking: 0, fallback: 'no pod' }),
  job: jobWith('True', 0, 'LeftToTrainers'),
};
const suspended = aVideoJob({ suspend: true });
const trained = aVideoJob({}, { conditions: [], progress: { step: 5 } } as unknown as FineTuneJobStatus);

/** The step on a Workload, and the numbers of coordinators, preprocessing pods and trainers. */
const cases: readonly [what: string, situation: Situation, step: string, pods: string][] = [
  ['first queues without trainers', { ...empty, preparation: null }, 'prepare', '0 0 0'],
  ['queues whole if it cannot preprocess', { ...empty, preparation: null, job: aJob() }, 'ask', '0 0 0'],
  ['queues whole after preprocessing', { ...empty, preparation: null, job: jobWith('False') }, 'ask', '0 0 0'],
  ['queues whole once it has trained', { ...empty, preparation: null, job: trained }, 'ask', '0 0 0'],
  ['keeps the Workload of an earlier operator', { ...plain, preparation: null, main: {} }, '', '1 0 2'],
  ['has no pods before its admission', { ...empty, preparation: waiting }, '', '0 0 0'],
  ['starts its coordinator when admitted', { ...empty, preparation: { hasStarted: false } }, '', '1 0 0'],
  ['reports its running pods', { says: null, preparation: { hasStarted: false } }, 'start prepare', '1 0 0'],
  ['reports a lost coordinator', { says: null, pods: [aPod('broker')] }, 'stall prepare', '1 0 0'],
  ['requests nothing more before its coordinator reports', { says: null }, '', '1 0 0'],
  ['requests quota for preprocessing pods', {}, 'preprocess', '1 0 0'],
  ['starts none of them without quota', { preprocessing: waiting }, '', '1 0 0'],
  ['starts as many as Kueue admits', { preprocessing: { pods: 2, hasStarted: false } }, '', '1 2 0'],
  ['reports the first of them', { ...working, preprocessing: { hasStarted: false } }, 'start preprocess', '1 3 0'],
  ['requests the pods that Kueue has not admitted', one, 'preprocess', '1 1 0'],
  ['keeps its pods while that request waits', { ...one, more: waiting }, '', '1 1 0'],
  ['grows when it is admitted', { ...one, more: { hasStarted: false } }, '', '1 3 0'],
  ['reports the added pods', { ...three, more: { hasStarted: false } }, 'start more', '1 3 0'],
  ['declines quota on other nodes', { ...one, more: { isElsewhere: true } }, 'decline more', '1 1 0'],
  ['loses only the added pods if those are preempted', { ...three, more: evicted }, '', '1 1 0'],
  ['then requests them anew', { ...one, more: evicted }, 'withdraw more', '1 1 0'],
  [
    'releases all their quota if the first is preempted',
    { preprocessing: evicted, more: {} },
    'withdraw more',
    '1 0 0',
  ],
  [
    'queues more pods behind its trainers',
    { ...one, more: { ...waiting, createdAt: now - 1000 }, main: waiting },
    'withdraw more',
    '1 1 0',
  ],
  [
    'offers the quota of stalled pods to its trainers',
    { ...stalled, preprocessing: {}, main: waiting },
    'withdraw preprocess',
    '1 0 0',
  ],
  ['requests it again if the trainers keep waiting', { ...stalled, main: long }, 'preprocess', '1 0 0'],
  [
    'keeps stalled pods beside its trainers',
    { ...stalled, preparation: null, preprocessing: {}, main: {} },
    '',
    '1 3 2',
  ],
  [
    'stops its coordinator after half an hour of that',
    { ...stalled, main: { ...waiting, createdAt: now - 1_800_000 } },
    '',
    '0 0 0',
  ],
  ['loses only them if they are preempted', { ...working, preprocessing: evicted }, '', '1 0 0'],
  ['requeues them once they are gone', { preprocessing: evicted }, 'giveBack preprocess', '1 0 0'],
  ['requests its trainers when the copies are nearly done', nearly, 'ask', '1 3 0'],
  ['requests its trainers after the fallback', { ...done, preprocessing: waiting }, 'ask', '1 0 0'],
  ['requests its trainers at once if it does not preprocess', plain, 'ask', '1 0 0'],
  ['finishes the copies while its trainers wait', { ...nearly, main: long, job: jobWith('True') }, '', '1 3 0'],
  ['keeps the quota of terminating pods', { ...working, ...done, main: waiting }, '', '1 0 0'],
  [
    'releases the quota of finished pods',
    { ...done, preprocessing: {}, main: waiting },
    'withdraw preprocess',
    '1 0 0',
  ],
  ['gives Kueue time to reuse that quota', { ...done, main: long, job: jobWith('False', 59) }, '', '1 0 0'],
  ['keeps its coordinator while nodes are provisioned', { ...done, main: { ...long, state: 'reserved' } }, '', '1 0 0'],
  [
    'stops its coordinator if the trainers keep waiting',
    { ...done, main: long, job: jobWith('False', 60) },
    '',
    '0 0 0',
  ],
  ['then holds no quota', { ...empty, main: long }, 'withdraw prepare', '0 0 0'],
  ['hands its pods over to the admitted Workload', { ...nearly, main: {} }, 'withdraw prepare', '1 3 2'],
  ['does not hold trainers that have quota', { ...working, preparation: null, main: {} }, '', '1 3 2'],
  ['stops if its preparation is preempted', { ...working, preparation: evicted }, '', '1 0 0'],
  ['requeues its preparation once it has no pods', { ...empty, preparation: evicted }, 'giveBack prepare', '0 0 0'],
  [
    'follows a change of its queue',
    { ...empty, preparation: { ...waiting, matchesSpec: false } },
    'withdraw prepare',
    '0 0 0',
  ],
  ['releases its quota when suspended', { ...empty, job: suspended }, 'withdraw prepare', '0 0 0'],
  [
    'stays deactivated when suspended',
    { ...empty, job: suspended, preparation: { ...waiting, isActive: false } },
    '',
    '0 0 0',
  ],
  ['releases its quota when it fails', { ...empty, says: { state: 'Failed' } }, 'withdraw prepare', '0 0 0'],
  ['continues if its queue label is removed', { ...working, queue: null }, 'withdraw prepare', '1 3 0'],
];

describe('a queued job that may have preprocessing pods', () => {
  for (const [what, situation, step, pods] of cases) {
    it(what, () => {
      const { queueStep: found, replicas } = decided(situation);
      const text =
        typeof found === 'string' ? found : `${found?.kind ?? ''} ${found && 'name' in found ? found.name : ''}`;
      assert.deepEqual(
        [text.trim(), `${replicas.coordinator} ${replicas.preprocessor} ${replicas.trainer}`],
        [step, pods],
      );
    });
  }

  it('reports each wait for quota', () => {
    const situations = [
      { ...empty, preparation: waiting },
      { preprocessing: waiting, says: whileCopying({ podsWorking: 0 }) },
      { ...done, main: waiting },
    ];
    const statuses = situations.map((situation) => decided(situation).status);
    assert.deepEqual(
      statuses.map(({ state, reason }) => `${state} ${reason}`),
      ['Queued WaitingForQuota', 'Preprocessing WaitingForQuota', 'Gathering WaitingForQuota'],
    );
    for (const { conditions } of statuses) assert.match(conditions[0]?.message ?? '', /insufficient unused quota/);
  });
});
