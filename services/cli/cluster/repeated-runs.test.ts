import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FineTuneJob, RepeatStatus } from '@thaw/common/cluster/fine-tune-job.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { fakeKubectl } from '../testing/fake-kubectl.ts';
import { resource } from './cluster-job.ts';
import { lastRunOf, runNow } from './repeated-runs.ts';

const repeating = (repeat: RepeatStatus, condition = {}, spec = {}): FineTuneJob =>
  aFineTuneJob({ spec, status: { repeat }, conditions: [{ status: 'False', reason: 'Scheduled', ...condition }] });
const before = { isUnderWay: false, lastRun: 'digits-1' };
const begun = repeating({ isUnderWay: true, lastRun: 'digits-2' });

/** A cluster whose job has this change when it is watched. */
function aCluster(type: string, object: FineTuneJob) {
  const { kubectl, calls } = fakeKubectl({
    [`get ${resource} digits --watch`]: { type, object },
    [`get ${resource} digits-2`]: { metadata: { name: 'digits-2' } },
    [`annotate ${resource} digits thaw.dev/run-now=`]: '',
  });
  const isUnlabeled = (): boolean => calls.some((call) => call.startsWith('annotate'));
  return { named: { name: 'digits', resource, kubectl }, isUnlabeled };
}

for (const [what, job, isAskedFor] of [
  ['is asked for where the last one is over', repeating(before), true],
  ['that is under way is taken as it is', begun, false],
  ['that is the first one begins by itself', repeating({ isUnderWay: false }), false],
  [
    'is not hindered by what held for an earlier file',
    repeating(before, { reason: 'No', observedGeneration: 0 }),
    true,
  ],
] as const) {
  test(`a run ${what}`, async () => {
    const { named, isUnlabeled } = aCluster('MODIFIED', begun);
    const run = await runNow(named, job);
    assert.deepEqual([run.named.name, run.found.metadata.name, isUnlabeled()], ['digits-2', 'digits-2', isAskedFor]);
  });
}

test('a suspended job is asked for no run, and reports why none begins', async () => {
  const { named, isUnlabeled } = aCluster('MODIFIED', begun);
  const suspended = repeating(before, { reason: 'Suspended', message: 'by its user' }, { suspend: true });
  await assert.rejects(runNow(named, suspended), { code: 'JobInvalid', message: /^digits .*: by its user$/ });
  assert.equal(isUnlabeled(), false);
});

test('no run is waited for once the job is deleted, or another one has its name', async () => {
  const other = { ...begun, metadata: { ...begun.metadata, uid: 'another' } };
  for (const { named } of [aCluster('DELETED', begun), aCluster('ADDED', other)]) {
    const error = { code: 'NotRunning', message: 'the FineTuneJob digits was deleted' };
    await assert.rejects(runNow(named, repeating(before)), error);
  }
});

test('a job that has failed has no run, and reports why none begins', async () => {
  const { named } = aCluster('MODIFIED', begun);
  const conditions = [
    { status: 'False', reason: 'Scheduled' },
    { type: 'Failed', reason: 'JobInvalid', message: 'no such time zone' },
  ] as const;
  const failed = aFineTuneJob({ conditions });
  assert.equal(await lastRunOf(named, failed), null);
  await assert.rejects(runNow(named, failed), { message: /^digits .*: no such time zone$/ });
});

test('each request for a run has a new value, which replaces that of the one before', async () => {
  const { kubectl, calls } = fakeKubectl({
    [`get ${resource} digits --watch`]: { type: 'MODIFIED', object: begun },
    get: begun,
    annotate: '',
  });
  for (let i = 0; i < 2; i++) await runNow({ name: 'digits', resource, kubectl }, repeating(before));
  assert.equal(new Set(calls.filter((call) => /^annotate .* --overwrite$/.test(call))).size, 2);
});
