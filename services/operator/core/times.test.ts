import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { aJob, annotated, someFacts, startedAt } from '../testing/some-facts.ts';
import { activeSeconds, activeTime } from './active-time.ts';
import { conditionsOf } from './conditions.ts';
import type { CoordinatorProgress } from './facts.ts';
import { isOverdue } from './overdue.ts';
import { statusOf, timeText } from './status.ts';

const second = 1000;
const at = (seconds: number): string => new Date(startedAt + seconds * second).toISOString();

test("a job's active time is the sum of its running periods, excluding suspensions", () => {
  const now = startedAt + 100 * second;
  assert.equal(activeSeconds(undefined, now), 0);
  assert.equal(activeSeconds({ activeSeconds: 30, activeSince: at(90) }, now), 40);
  assert.equal(activeSeconds({ activeSeconds: 30, activeSince: at(110) }, now), 30);
  assert.deepEqual(activeTime({ activeSeconds: 30 }, true, now), { activeSeconds: 30, activeSince: at(100) });
  assert.deepEqual(activeTime({ activeSince: at(50) }, true, now), { activeSince: at(50) });
  assert.deepEqual(activeTime({ activeSeconds: 30, activeSince: at(90) }, false, now), { activeSeconds: 40 });
  assert.deepEqual(activeTime(undefined, false, now), {});
  assert.deepEqual(activeTime({ activeSince: at(89.4) }, false, now), { activeSeconds: 11 });
});

test('durations are formatted compactly for a kubectl column', () => {
  assert.deepEqual([0, 59, 60, 89, 90, 3569, 3570, 4790, 7200].map(timeText), [
    ...['0s', '59s', '1m', '1m', '2m', '59m', '1h', '1h20m', '2h'],
  ]);
});

test('a suspending job waits at most one minute for its checkpoint', () => {
  const condition = { type: 'Suspended', status: 'False', reason: 'Suspending', lastTransitionTime: at(0) };
  const facts = (seconds: number) => {
    const job = aJob({}, { conditions: [condition] } as never);
    return someFacts({ job, now: startedAt + seconds * second });
  };
  assert.deepEqual(
    [59.9, 60].map((seconds) => isOverdue(facts(seconds), 'Suspended', 'Suspending')),
    [false, true],
  );
  assert.equal(isOverdue(facts(99), 'Suspended', 'Suspended'), false);
  assert.equal(isOverdue(facts(99), 'Running', 'Suspending'), false);
});

test('a condition keeps its lastTransitionTime until its status changes', () => {
  const first = conditionsOf(someFacts({ now: startedAt }), null);
  const running = first.find(({ type }) => type === 'Running');
  assert.deepEqual([running?.status, running?.reason, running?.lastTransitionTime], ['True', 'Training', at(0)]);
  const job = aJob({}, { conditions: first } as never);
  const timeOf = (says: object) => {
    const facts = someFacts({ job, now: startedAt + 5 * second, says });
    return conditionsOf(facts, null).find(({ type }) => type === 'Running')?.lastTransitionTime;
  };
  assert.deepEqual([timeOf({ state: 'Evaluating' }), timeOf({ state: 'Gathering' })], [at(0), at(5)]);
});

test("a job's status shows its progress while it runs and its result once it has finished", () => {
  const { progress, trainers, state, reason, startTime } = statusOf(someFacts(), null);
  assert.deepEqual(progress, {
    stage: 'head',
    epoch: 2,
    step: 40,
    percent: 25,
    now: 'steps',
    loss: '0.5000',
    metrics: { loss: '0.5000' },
    estimatedRemainingSeconds: 4790,
    estimatedRemaining: '1h20m',
  });
  assert.deepEqual(
    [trainers.readyOfWanted, trainers.replicas, state, reason, startTime],
    ['2/2', 2, 'Training', undefined, at(60)],
  );
  const metrics = { loss: 0.5, testAccuracy: 0.98765 };
  const said = {
    phase: '',
    phaseRatio: 0,
    stageName: 'head',
    epochInStage: 1,
    step: 40,
    ratio: 0.9,
    remainingSeconds: 5,
    metrics,
  };
  const outcome = { type: 'Complete', reason: 'Succeeded', message: 'done' } as const;
  const over = statusOf(
    someFacts({ says: { state: 'Succeeded', weightsDigest: 'sha256:w', progress: said } }),
    outcome,
  );
  assert.deepEqual(over.result, {
    weightsDigest: 'sha256:w',
    uri: 'pvc://thaw/jobs/team/digits',
    metrics: { testAccuracy: '0.9877' },
  });
  assert.deepEqual(
    [over.progress?.percent, over.progress?.estimatedRemaining, over.trainers.readyOfWanted],
    [100, undefined, '0/0'],
  );
  assert.deepEqual([over.completionTime, over.reason], [at(60), undefined]);
});

test('a job that ends while its coordinator is unreachable keeps its last metrics', () => {
  const facts = someFacts();
  const status = statusOf(facts, null);
  const unheard = { ...facts, job: { ...facts.job, status }, coordinator: { reported: null, isReachable: false } };
  assert.deepEqual(statusOf(unheard, null).progress, status.progress);
  const { progress } = statusOf(unheard, { type: 'Failed', reason: 'Cancelled', message: 'another trial is better' });
  assert.deepEqual([progress?.loss, progress?.now, progress?.estimatedRemaining], ['0.5000', undefined, undefined]);
});

test("a job's status omits the estimated remaining time if it rounds to zero seconds", () => {
  const shown = (changes: Partial<CoordinatorProgress>) => {
    const progress = { ...(someFacts().coordinator.reported?.progress as CoordinatorProgress), ...changes };
    return statusOf(someFacts({ says: { progress } }), null).progress ?? assert.fail('no progress');
  };
  const phases = ['loading', 'evaluate'].map((phase) => shown({ phase }).now);
  assert.deepEqual([phases, 'now' in shown({ phase: 'other' })], [['loading', 'evaluation'], false]);
  const left = [0.4, 0.6].map((remainingSeconds) => shown({ remainingSeconds }).estimatedRemaining);
  assert.deepEqual(left, [undefined, '1s']);
});

test('cancelling a job updates the reason and lastTransitionTime of its Running condition', () => {
  const conditions = conditionsOf(someFacts({ now: startedAt, says: { state: 'Gathering' } }), null);
  const job = annotated({ 'thaw.dev/cancelled': '' }, aJob({}, { conditions } as never));
  const [running] = conditionsOf(someFacts({ job, now: startedAt + 500 * second }), null);
  assert.deepEqual([running?.reason, running?.lastTransitionTime], ['Cancelling', at(500)]);
});

test("a job's progress omits fields that do not apply, such as scaling advice after the job has ended", () => {
  const progress = {
    ...(someFacts().coordinator.reported?.progress as CoordinatorProgress),
    metrics: {},
    remainingSeconds: 0,
  };
  const facts = someFacts({ says: { progress, advice: { trainers: 6, savedSeconds: 600, limit: 'decoding' } } });
  const reached = { stage: 'head', epoch: 2, step: 40, percent: 25 };
  const { advice, ...running } = statusOf(facts, null).progress ?? assert.fail('no progress');
  assert.deepEqual(running, { ...reached, now: 'steps' });
  assertMatches(advice, /^\+4 .*10 min.*decoding$/);
  const failed = statusOf(facts, { type: 'Failed', reason: 'NonFinite', message: '' });
  assert.deepEqual([failed.progress, failed.result, failed.activeSince], [reached, undefined, undefined]);
});

test('a finished job keeps its timestamps and results after its coordinator is gone', () => {
  const outcome = { type: 'Complete', reason: 'Trained', message: '' } as const;
  const serving = { isServed: true, reason: 'it is the first', before: '' };
  const status = statusOf(someFacts({ says: { weightsDigest: 'sha256:w', serving } }), outcome);
  const job = aJob({}, { ...status, startTime: at(1) });
  const later = statusOf(someFacts({ job, says: null, now: startedAt + 900 * second }), outcome);
  assert.deepEqual(
    [later.startTime, later.completionTime, later.result?.weightsDigest, later.serving?.served],
    [at(1), at(60), 'sha256:w', 'digits'],
  );
  assert.equal(statusOf(someFacts({ says: null }), outcome).result, undefined);
});
