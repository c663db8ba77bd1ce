import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConditionType, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import { statusOf } from '../core/status.ts';
import { aJob, someFacts } from '../testing/some-facts.ts';
import { statusWriter } from './status-writer.ts';

function aWriter() {
  const clock = { now: 100_000 };
  const written: FineTuneJobStatus[] = [];
  const events: string[] = [];
  const api = {
    replace: async (_path: string, job: { readonly status: FineTuneJobStatus }) => {
      written.push(job.status);
      return job;
    },
    create: async ({ reason }: { readonly reason: string }) => void events.push(reason),
  };
  const writer = statusWriter({
    api,
    log: {},
    wall: () => 0,
    monotonic: () => clock.now,
    written: () => undefined,
  } as never);
  return { clock, written, events, writer };
}

test('the operator writes job progress at most every ten seconds, but a state change immediately', async () => {
  const { clock, written, writer } = aWriter();
  const status = statusOf(someFacts(), null);
  const job = aJob({}, status);
  await writer.write(job, status);
  assert.equal(written.length, 0);
  const later = { ...status, progress: { ...status.progress, step: 41 } } as FineTuneJobStatus;
  await writer.write(job, later);
  clock.now += 9999;
  await writer.write(job, { ...later, progress: { ...later.progress, step: 42 } } as FineTuneJobStatus);
  assert.equal(written.length, 1);
  await writer.write(job, { ...later, state: 'Evaluating' });
  clock.now += 10_000;
  await writer.write(job, later);
  assert.deepEqual(
    written.map(({ state }) => state),
    ['Training', 'Evaluating', 'Training'],
  );
});

test("a job's status is written immediately when a new training stage starts, despite throttling", async () => {
  const isWritten = async (before: FineTuneJobStatus, status: FineTuneJobStatus): Promise<boolean> => {
    const { written, writer } = aWriter();
    await writer.write(aJob(), before);
    await writer.write(aJob({}, before), status);
    return written.length === 2;
  };
  const reworded = (status: FineTuneJobStatus, type: ConditionType) => {
    const conditions = status.conditions.map((one) => (one.type === type ? { ...one, message: 'other' } : one));
    return isWritten(status, { ...status, conditions });
  };
  const training = statusOf(someFacts({ says: { trainersReady: 1 } }), null);
  const gathering = statusOf(someFacts({ says: { state: 'Gathering' } }), null);
  assert.equal(await reworded(training, 'Running'), false);
  assert.equal(await reworded(training, 'Resizing'), true);
  assert.equal(await reworded(gathering, 'Running'), true);
  const next = { ...training, progress: { ...training.progress, stage: 'all' } } as FineTuneJobStatus;
  assert.equal(await isWritten(training, next), true);
});

test('a job whose objects are rejected by the API server stays Pending and reports why', async () => {
  const { written, events, writer } = aWriter();
  const now = new Date(0);
  await writer.refused(aJob(), { reason: 'Forbidden', message: 'pods "a" is forbidden: exceeded quota: b' }, now);
  await writer.refused(aJob(), { reason: '', message: 'no' }, now);
  const [first, second] = written;
  assert.deepEqual([first?.state, first?.reason, first?.trainers.readyOfWanted], ['Pending', 'QuotaExceeded', '0/2']);
  assert.deepEqual([second?.reason, second?.conditions[0]?.lastTransitionTime], ['Refused', now.toISOString()]);
  assert.deepEqual([first?.observedGeneration, first?.conditions[0]?.observedGeneration], [3, 3]);
  assert.deepEqual(events, ['QuotaExceeded', 'Refused']);
});

test("a Kubernetes API path is built from an object's kind, namespace and name", () => {
  assert.equal(pathOf('Pod', 'team', 'a b'), '/api/v1/namespaces/team/pods/a%20b');
  assert.equal(pathOf('FineTuneJob', null), '/apis/thaw.dev/v1alpha1/finetunejobs');
  assert.equal(pathOf('Deployment', 'team'), '/apis/apps/v1/namespaces/team/deployments');
  assert.throws(() => pathOf('Lamp', null), /kind Lamp/);
});

test("the operator adds an API server rejection to the job's status and preserves the rest of the status", async () => {
  const { written, writer } = aWriter();
  const before = statusOf(someFacts({ says: { state: 'Gathering' } }), null);
  await writer.refused(aJob({}, before), { reason: 'Forbidden', message: 'no' }, new Date(0));
  const [running, ...others] = before.conditions;
  const conditions = [{ ...running, reason: 'Forbidden', message: 'no' }, ...others];
  assert.deepEqual(written, [{ ...before, reason: 'Forbidden', conditions }]);
});
