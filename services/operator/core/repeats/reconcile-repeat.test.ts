import assert from 'node:assert/strict';
import { it } from 'node:test';
import { conditionOf, type FineTuneJob, isRepeating } from '@thaw/cluster/fine-tune-job.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { repeatedRun } from '../../objects/repeated-run.ts';
import { aJob, annotated, conditionText, someFacts } from '../../testing/some-facts.ts';
import { reconcile } from '../reconcile.ts';
import { reconcileRepeat } from './reconcile-repeat.ts';

/** A recurring job at two o'clock in Berlin, with an API server that does what is decided. */
class Nights {
  job = aJob({ repeat: { schedule: '0 2 * * *', timeZone: 'Europe/Berlin', serve: 'ifBetter', keep: 2 } });
  runs: FineTuneJob[] = [];

  /** Reconciles the job at a UTC time in January 2026. */
  look(time: string) {
    const now = Date.parse(`2026-01-${time}Z`);
    const decision = reconcileRepeat({ job: this.job, runs: this.runs, now });
    this.job = { ...this.job, status: decision.status };
    this.runs = this.runs.filter((run) => !decision.remove.includes(run));
    if (decision.begin) {
      const run = repeatedRun(this.job, decision.begin);
      const metadata = { ...this.job.metadata, ...run.metadata, creationTimestamp: new Date(now).toISOString() };
      this.runs.push({ ...run, metadata });
    }
    return decision;
  }

  /** Gives the newest run the status that follows from what its coordinator reports. */
  say(says: object): void {
    const job = this.runs.pop() as FineTuneJob;
    this.runs.push({ ...job, status: reconcile(someFacts({ job, says })).status });
  }

  succeed(isServed: boolean): void {
    const serving = { isServed, reason: 'so it is', before: this.job.status?.repeat?.served ?? '' };
    this.say({ state: 'Succeeded', weightsDigest: `of ${this.runs.at(-1)?.metadata.name}`, serving });
  }

  change(spec: object, metadata: object = {}): void {
    const generation = this.job.metadata.generation + 1;
    this.job = {
      ...this.job,
      spec: { ...this.job.spec, ...spec },
      metadata: { ...this.job.metadata, generation, ...metadata },
    };
  }
}

function afterFirstNight(): Nights {
  const nights = new Nights();
  nights.look('01T12:00:00');
  nights.succeed(true);
  nights.look('01T13:00:00');
  return nights;
}

it('a recurring job starts its first run immediately', () => {
  const nights = new Nights();
  assert.equal(nights.look('01T12:00:00').begin, 'digits-260101-120000');
  assert.equal(nights.look('01T12:00:02').begin, null);
  assert.deepEqual([nights.job, ...nights.runs].map(isRepeating), [true, false]);
  nights.say({ state: 'Training' });
  const { state, trainers } = nights.look('01T12:01:00').status;
  assert.deepEqual([state, trainers.readyOfWanted], ['Training', '2/2']);
});

it("a recurring job starts its next run at the scheduled time in the schedule's time zone", () => {
  const nights = afterFirstNight();
  const { begin, status } = nights.look('02T00:59:59');
  assert.deepEqual([begin, status.state, status.result?.weightsDigest], [null, 'Scheduled', 'of digits-260101-120000']);
  const expected = /next run.* 2026-01-02T01:00:00Z; digits-260101-120000 is served: so it is$/;
  assertMatches(conditionOf({ status }, 'Running')?.message, expected);
  assert.equal(nights.look('02T01:00:01').begin, 'digits-260102-010001');
});

it('a recurring job starts a single catch-up run for all schedule times missed during a long run', () => {
  const nights = afterFirstNight();
  nights.look('02T01:00:00');
  assert.equal(nights.look('05T09:00:00').begin, null);
  nights.succeed(false);
  assert.equal(nights.look('05T10:00:00').begin, 'digits-260105-100000');
  nights.succeed(false);
  assert.equal(nights.look('05T11:00:00').begin, null);
});

it('a recurring job deletes its old runs, except the one whose model is being served', () => {
  const nights = afterFirstNight();
  for (const day of ['02', '03', '04']) {
    nights.look(`${day}T01:00:00`);
    nights.succeed(false);
    nights.look(`${day}T02:00:00`);
  }
  const names = nights.runs.map(({ metadata }) => metadata.name);
  assert.deepEqual(names, ['digits-260101-120000', 'digits-260103-010000', 'digits-260104-010000']);
  assert.equal(nights.job.status?.repeat?.served, names[0]);
});

it("a recurring job's status is unchanged when its newest run is deleted", () => {
  const nights = afterFirstNight();
  nights.look('02T01:00:00');
  nights.succeed(true);
  const { status } = nights.look('02T02:00:00');
  nights.runs.pop();
  assert.deepEqual(nights.look('02T03:00:00'), { begin: null, change: null, remove: [], status });
});

it('a recurring job continues after a failed run, and is Degraded until a run succeeds', () => {
  const nights = afterFirstNight();
  const degraded = (time: string) => conditionOf(nights.look(time), 'Degraded')?.reason;
  nights.look('02T01:00:00');
  nights.say({ state: 'Failed', reason: 'NonFinite', message: 'the loss is NaN' });
  assert.deepEqual(
    [degraded('02T02:00:00'), degraded('03T01:00:00'), degraded('03T01:00:02')],
    Array(3).fill('NonFinite'),
  );
  assert.equal(nights.job.status?.repeat?.served, 'digits-260101-120000');
  nights.succeed(false);
  assert.equal(degraded('03T02:00:00'), 'AllWell');
});

it('a recurring job starts one run per new value of the run-now annotation', () => {
  const nights = afterFirstNight();
  nights.change({}, { annotations: { 'thaw.dev/run-now': 'a' } });
  assert.equal(nights.look('01T14:00:00').begin, 'digits-260101-140000');
  nights.succeed(false);
  assert.equal(nights.look('01T15:00:00').begin, null);
  nights.change({}, { annotations: {} });
  assert.equal(nights.look('01T16:00:00').begin, null, 'taking the annotation away asks for nothing');
});

it("changes to a recurring job's spec are applied to its active run", () => {
  const nights = new Nights();
  nights.look('01T12:00:00');
  assert.equal(nights.look('01T12:00:02').change, null);
  nights.change({ suspend: true, trainers: { ...nights.job.spec.trainers, replicas: 5 } });
  const { spec } = (nights.look('01T12:00:04').change?.body ?? {}) as FineTuneJob;
  assert.deepEqual([spec.suspend, spec.trainers.replicas], [true, 5]);
});

it('a suspended recurring job starts no runs', () => {
  const nights = afterFirstNight();
  nights.change({ suspend: true });
  const { begin, status } = nights.look('03T12:00:00');
  assert.deepEqual(
    [begin, conditionOf({ status }, 'Suspended')?.status, status.repeat?.nextRunTime],
    [null, 'True', undefined],
  );
});

it('a cancelled recurring job cancels its active run, then ends permanently', () => {
  const nights = new Nights();
  nights.look('01T12:00:00');
  nights.change({}, { annotations: { 'thaw.dev/cancelled': 'enough' } });
  const { change, status } = nights.look('01T12:00:02');
  assert.deepEqual(change?.body, { metadata: { annotations: { 'thaw.dev/cancelled': 'enough' } } });
  assert.equal(conditionOf({ status }, 'Failed'), undefined);
  nights.say({ state: 'Cancelled', message: 'enough' });
  assert.equal(nights.look('01T12:01:00').status.state, 'Cancelled');
  nights.change({}, { annotations: {} });
  const { begin, status: later } = nights.look('03T12:00:00');
  assert.deepEqual([begin, later.state, later.completionTime], [null, 'Cancelled', '2026-01-01T12:01:00Z']);
  assert.equal(conditionText(later, 'Failed'), 'True Cancelled: enough');
});

for (const [what, repeat, metadata, message] of [
  ['a schedule that never fires', { schedule: '0 2 31 2 *' }, {}, /^spec\.repeat\.schedule: found "0 2 31 2 \*"/],
  ['an unknown time zone', { timeZone: 'Berlin' }, {}, /^spec\.repeat\.timeZone: found "Berlin"/],
  ['a name too long for a timestamp suffix', {}, { name: 'a'.repeat(27) }, /found 27 characters; expected at most 26/],
] as const) {
  it(`a recurring job with ${what} starts no runs and reports JobInvalid`, () => {
    const nights = new Nights();
    nights.change({ repeat: { ...nights.job.spec.repeat, ...repeat } }, metadata);
    const { begin, status } = nights.look('01T12:00:00');
    assert.deepEqual([begin, status.reason], [null, 'JobInvalid']);
    assert.match(conditionOf({ status }, 'Running')?.message ?? '', message);
  });
}

it('the longest allowed name of a recurring job gives run names of 40 characters', () => {
  const nights = new Nights();
  nights.change({}, { name: 'a'.repeat(26) });
  assert.equal(nights.look('01T12:00:00').begin?.length, 40);
});

it('the runs of a recurring job inherit its Kueue labels but no other labels', () => {
  const queueing = { 'kueue.x-k8s.io/queue-name': 'night', 'kueue.x-k8s.io/priority-class': 'low' };
  const nights = new Nights();
  nights.change({}, { labels: { ...queueing, 'app.kubernetes.io/managed-by': 'Helm' } });
  const { apiVersion, kind, metadata } = nights.job;
  assert.deepEqual(repeatedRun(nights.job, 'run').metadata, {
    name: 'run',
    namespace: 'team',
    labels: { ...queueing, 'thaw.dev/run-of': 'digits' },
    annotations: { 'thaw.dev/generation': '4' },
    ownerReferences: [
      { apiVersion, kind, name: 'digits', uid: metadata.uid, controller: true, blockOwnerDeletion: true },
    ],
  });
});

it('removing trainers.max from a recurring job also removes it from the active run', () => {
  const nights = new Nights();
  nights.look('01T12:00:00');
  nights.change({ trainers: { ...nights.job.spec.trainers, replicas: 5, min: 3, max: undefined } });
  assert.deepEqual(nights.look('01T12:00:04').change, {
    run: 'digits-260101-120000',
    body: {
      metadata: { annotations: { 'thaw.dev/generation': '4' } },
      spec: {
        suspend: false,
        activeDeadlineSeconds: null,
        trainers: { replicas: 5, min: 3, max: null, autoscale: null },
      },
    },
  });
});

it('cancelling a recurring job during a run does not mark the job Degraded', () => {
  const nights = new Nights();
  nights.look('01T12:00:00');
  const cancelled = { 'thaw.dev/cancelled': '' };
  nights.change({}, { annotations: cancelled });
  nights.runs = nights.runs.map((run) => annotated(cancelled, run));
  assert.equal(nights.look('01T12:00:02').change, null);
  nights.say({ state: 'Cancelled' });
  const { status } = nights.look('01T12:01:00');
  assertMatches(conditionText(status, 'Failed'), /^True Cancelled: .*user/);
  assert.deepEqual(
    [conditionOf({ status }, 'Degraded')?.status, status.completionTime],
    ['False', '2026-01-01T12:01:00Z'],
  );
});

it('a recurring job never deletes an active run, however old it is', () => {
  const nights = afterFirstNight();
  nights.look('02T01:00:00');
  const [first = assert.fail('no run')] = nights.runs;
  for (const name of ['digits-260103-010000', 'digits-260104-010000']) {
    nights.runs.push({ ...first, metadata: { ...first.metadata, name } });
  }
  assert.deepEqual(nights.look('04T02:00:00').remove, []);
});

it("a recurring job's status shows the conditions of its current run", () => {
  const nights = new Nights();
  nights.look('01T12:00:00');
  const conditions = [{ type: 'Running', status: 'False', reason: 'Forbidden', message: 'no' }];
  nights.runs = nights.runs.map((run) => ({ ...run, status: { state: 'Pending', conditions } as never }));
  const { status } = nights.look('01T12:00:02');
  assert.deepEqual(
    status.conditions.map(({ type }) => type),
    ['Running', 'Degraded'],
  );
  assert.equal(conditionText(status, 'Running'), 'False Forbidden: digits-260101-120000: no');
});

it('between runs, a recurring job reports why its last run failed', () => {
  const [failed, deleted] = [new Nights(), new Nights()];
  for (const nights of [failed, deleted]) nights.look('01T12:00:00');
  failed.say({ state: 'Failed', reason: 'NonFinite', message: 'the loss is NaN' });
  deleted.runs = [];
  const next = '^False Scheduled: .*next run.* 2026-01-02T01:00:00Z';
  assertMatches(
    [failed, deleted].map((nights) => conditionText(nights.look('01T13:00:00').status, 'Running')),
    [new RegExp(`${next}; digits-260101-120000 .*failed: the loss is NaN$`), new RegExp(`${next}$`)],
  );
});

it('a recurring job reports no trained model if the run that produced it has been deleted', () => {
  const nights = afterFirstNight();
  nights.look('02T01:00:00');
  nights.say({ state: 'Succeeded', serving: { isServed: false, reason: 'worse', before: 'digits-251231-010000' } });
  const { repeat, result } = nights.look('02T02:00:00').status;
  assert.deepEqual([repeat?.served, result], ['digits-251231-010000', undefined]);
});

it('a recurring job with an active run records the name and start time of that run', () => {
  const nights = new Nights();
  const { conditions: _conditions, ...status } = nights.look('01T12:00:00').status;
  const selector = `thaw.dev/job-uid=${nights.job.metadata.uid},thaw.dev/role=trainer`;
  assert.deepEqual(status, {
    observedGeneration: 3,
    state: 'Pending',
    trainers: { replicas: 0, ready: 0, readyOfWanted: '0/0', selector },
    repeat: { isUnderWay: true, lastRun: 'digits-260101-120000', lastRunTime: '2026-01-01T12:00:00Z' },
  });
  nights.say({ trainersReady: 1 });
  const { reason, progress, repeat } = nights.look('01T12:01:00').status;
  assert.deepEqual([reason, progress?.step, repeat?.lastEnd], ['TrainersStarting', 40, undefined]);
});

it('a run-now request on a suspended recurring job takes effect when it resumes', () => {
  const nights = afterFirstNight();
  nights.change({ suspend: true }, { annotations: { 'thaw.dev/run-now': 'a' } });
  nights.look('01T14:00:00');
  nights.change({ suspend: false });
  assert.equal(nights.look('01T15:00:00').begin, 'digits-260101-150000');
});

it('a recurring job that is cancelled between runs starts no further run', () => {
  const nights = afterFirstNight();
  nights.change({}, { annotations: { 'thaw.dev/cancelled': '' } });
  const { begin, status } = nights.look('03T12:00:00');
  assert.deepEqual([begin, status.state], [null, 'Cancelled']);
});

it('the runs of a recurring job inherit its setting for a shared feature cache', () => {
  const job = aJob({ trainers: { ...aJob().spec.trainers, cache: { shared: 's3://team/features' } } });
  assert.equal(repeatedRun(job, 'run').spec.trainers.cache?.shared, 's3://team/features');
});
