import assert from 'node:assert/strict';
import { it } from 'node:test';
import { annotations } from '@thaw/cluster/names.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { aGonePod, aJob, annotated, aPod, type SomeFacts, someFacts } from '../testing/some-facts.ts';
import type { GonePod, PodFacts } from './facts.ts';
import { outcomeOf } from './outcome.ts';

function endWith(reason: string, pod: Partial<PodFacts> = {}, changes: SomeFacts = {}): string | null {
  const ended = { isReady: false, isRunning: false, problem: { reason, message: 'so it ended' }, ...pod };
  const facts = someFacts({ says: null, pods: [aPod(pod.role ?? 'coordinator', ended), aPod('trainer')], ...changes });
  const outcome = outcomeOf(facts);
  return outcome && `${outcome.type} ${outcome.reason}: ${outcome.message}`;
}

for (const [what, reason, isEnd] of [
  ['an invalid job spec', 'JobInvalid', true],
  ['a missing source', 'SourceNotFound', true],
  ['a full disk', 'StorageFailed', false],
  ['a lost broker', 'BrokerLost', false],
  ['another coordinator that took over', 'TermSuperseded', false],
  ['a Kubernetes OOM kill', 'OOMKilled', false],
] as const) {
  it(`a job ${isEnd ? 'fails' : 'continues'} when its coordinator ended because of ${what}`, () => {
    assert.equal(endWith(reason), isEnd ? `Failed ${reason}: so it ended` : null);
  });
}

it('a JobInvalid error from a trainer or a replaced coordinator does not fail the job', () => {
  assert.equal(endWith('JobInvalid', { isRunning: true }), null, 'started again');
  assert.equal(endWith('JobInvalid', { isDeleting: true }), null, 'replaced');
  assert.equal(endWith('JobInvalid', {}, { says: {} }), null, 'another one answers');
  assert.equal(endWith('JobInvalid', { role: 'trainer' }), null, 'a trainer');
});

it('a job fails if a trainer keeps crashing at startup and no other trainer is ready', () => {
  const failing = { role: 'trainer', isReady: false, restarts: 6, exitedSoonAfterStart: true } as const;
  const ended = (pod: Partial<PodFacts>, reason = 'EngineUnavailable', trainersReady = 0): string | null => {
    const problem = { reason, message: 'no library' };
    const pods = [aPod('coordinator'), aPod('trainer', { ...failing, problem, ...pod })];
    return outcomeOf(someFacts({ says: { trainersReady }, pods }))?.message ?? null;
  };
  assert.equal(ended({}), 'digits-0a1b2-trainer-x was started 7 times: no library');
  for (const goesOn of [
    ended({ restarts: 5 }),
    ended({ exitedSoonAfterStart: false }),
    ended({ isReady: true }),
    ended({}, 'BrokerLost'),
    ended({}, 'CoordinatorLost'),
    ended({ problem: null }),
    ended({}, 'EngineUnavailable', 1),
  ]) {
    assert.equal(goesOn, null);
  }
});

it('a job is not treated as failed just because its status lists the condition Failed=False', () => {
  const job = aJob({}, { conditions: [{ type: 'Failed', status: 'False' }] } as never);
  assert.equal(outcomeOf(someFacts({ job })), null);
});

it('a job fails as soon as it reaches activeDeadlineSeconds', () => {
  const after = (activeSeconds: number) =>
    outcomeOf(someFacts({ job: aJob({ activeDeadlineSeconds: 100 }, { conditions: [], activeSeconds } as never) }));
  assert.deepEqual([after(99), after(100)?.reason], [null, 'DeadlineExceeded']);
  assertMatches(after(150)?.message, /activeDeadlineSeconds.*100/);
});

it('a cancelled job ends immediately if its coordinator is not running', () => {
  const job = annotated({ [annotations.cancelled]: '' });
  const [without, withOne] = [0, 1].map((coordinator) => outcomeOf(someFacts({ job, replicas: { coordinator } })));
  assertMatches([without, withOne], [{ type: 'Failed', reason: 'Cancelled', message: /user/ }, null]);
});

it('a job fails when seven trainers in a row are evicted for exceeding their resource limit', () => {
  const over = aGonePod('trainer', { isOverLimit: true, problem: { reason: 'Evicted', message: 'too large' } });
  const six = Array(6).fill(over);
  const endAfter = (...gone: GonePod[]) => outcomeOf(someFacts({ gone, pods: [], says: null }))?.message;
  const message = '7 trainers in a row were evicted: too large';
  assert.equal(endAfter(aGonePod('broker'), ...six, over, aGonePod('trainer')), message);
  assert.equal(endAfter(...six, aGonePod('trainer'), over), undefined);
});

it('a job that has been cancelled or has failed reports why', () => {
  const job = annotated({ [annotations.cancelled]: 'enough' });
  assert.equal(outcomeOf(someFacts({ job, replicas: { coordinator: 0 } }))?.message, 'enough');
  const end = { type: 'Failed', reason: 'NonFinite', message: 'the loss is NaN' };
  const ended = aJob({}, { conditions: [{ ...end, status: 'True' }] } as never);
  assert.deepEqual(outcomeOf(someFacts({ job: ended, says: { state: 'Succeeded' } })), end);
});
