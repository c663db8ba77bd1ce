import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FineTuneJob, RepeatStatus } from '@thaw/cluster/fine-tune-job.ts';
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
  ['requests a new run if the last run has ended', repeating(before), true],
  ['attaches to a run that is in progress', begun, false],
  ['waits for the first run without requesting it', repeating({ isUnderWay: false }), false],
  [
    'ignores a status condition that predates the last spec change',
    repeating(before, { reason: 'No', observedGeneration: 0 }),
    true,
  ],
] as const) {
  test(`manually triggering a recurring job ${what}`, async () => {
    const { named, isUnlabeled } = aCluster('MODIFIED', begun);
    const run = await runNow(named, job);
    assert.deepEqual([run.named.name, run.found.metadata.name, isUnlabeled()], ['digits-2', 'digits-2', isAskedFor]);
  });
}

test('manually triggering a recurring job is rejected while the job is suspended, and the error says why', async () => {
  const { named, isUnlabeled } = aCluster('MODIFIED', begun);
  const suspended = repeating(before, { reason: 'Suspended', message: 'by its user' }, { suspend: true });
  await assert.rejects(runNow(named, suspended), { code: 'JobInvalid', message: /^digits .*: by its user$/ });
  assert.equal(isUnlabeled(), false);
});

test('waiting for a manually triggered run fails if the recurring job is deleted or replaced', async () => {
  const other = { ...begun, metadata: { ...begun.metadata, uid: 'another' } };
  for (const { named } of [aCluster('DELETED', begun), aCluster('ADDED', other)]) {
    const error = { code: 'NotRunning', message: 'the FineTuneJob digits was deleted' };
    await assert.rejects(runNow(named, repeating(before)), error);
  }
});

test('manually triggering a failed recurring job is rejected with the reason for the failure', async () => {
  const { named } = aCluster('MODIFIED', begun);
  const conditions = [
    { status: 'False', reason: 'Scheduled' },
    { type: 'Failed', reason: 'JobInvalid', message: 'no such time zone' },
  ] as const;
  const failed = aFineTuneJob({ conditions });
  assert.equal(await lastRunOf(named, failed), null);
  await assert.rejects(runNow(named, failed), { message: /^digits .*: no such time zone$/ });
});

test('each manual trigger of a recurring job writes a unique annotation value to the job resource', async () => {
  const { kubectl, calls } = fakeKubectl({
    [`get ${resource} digits --watch`]: { type: 'MODIFIED', object: begun },
    get: begun,
    annotate: '',
  });
  for (let i = 0; i < 2; i++) await runNow({ name: 'digits', resource, kubectl }, repeating(before));
  assert.equal(new Set(calls.filter((call) => /^annotate .* --overwrite$/.test(call))).size, 2);
});
