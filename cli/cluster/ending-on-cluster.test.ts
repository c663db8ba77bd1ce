import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { labels } from '@thaw/cluster/names.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { fakeKubectl, workspaceResponses } from '../testing/fake-kubectl.ts';
import type { RunView } from '../view/run-view.ts';
import { resource } from './cluster-job.ts';
import { endingOnCluster } from './ending-on-cluster.ts';
import type { FollowedJob } from './follow-on-cluster.ts';

const golden = goldenFile(import.meta.url);

const parsed = parseJobFile(aTinyJob(), 'job.yaml');
const out = 'pvc/thaw/jobs/team/digits';
const complete = aFineTuneJob({ conditions: [{ type: 'Complete', reason: 'Trained' }] });
const failed = (reason: string, status = {}) =>
  aFineTuneJob({ conditions: [{ type: 'Failed', reason, message: 'why' }], status });

/** The ending of a job whose coordinator is gone. `files`: what it has left in the workspace. */
async function endingOf(
  context: TestContext,
  followed: FollowedJob,
  files = {},
  applied: FineTuneJob = aFineTuneJob(),
) {
  const root = await temporaryFolder(context);
  await writeFiles(`${root}/jobs/team/digits`, files);
  const { kubectl } = fakeKubectl({ ...workspaceResponses, 'get pods': { items: [] } }, root);
  const shown: string[] = [];
  const view = { update: ({ events }) => void shown.push(...events) } as RunView;
  const world = capturedWorld({ cwd: root, cacheDirectory: root });
  const ending = await endingOnCluster(
    world,
    { name: 'digits', resource, kubectl },
    { applied, parsed, followed, view },
  );
  return { ending, shown };
}

test("the CLI reads a finished job's events and report from the PVC if the event stream ended early", async (context) => {
  const files = { 'events.jsonl': 'one\ntwo\ntorn', 'report.json': '{"name":"digits"}' };
  const predictCommand = 'thaw results digits -n team && thaw predict out/digits FILE…';
  assert.deepEqual(await endingOf(context, { job: complete, last: null }, files), {
    ending: { kind: 'succeeded', out, report: { name: 'digits' }, predictCommand },
    shown: ['one', 'two'],
  });
});

test('a completed cluster job counts as successful even if its report.json is missing', async (context) => {
  const last = { state: 'Succeeded', weightsDigest: 'sha256:9' } as FollowedJob['last'];
  const run = { ...complete, metadata: { ...complete.metadata, labels: { [labels.runOf]: 'nightly' } } };
  assert.deepEqual(await endingOf(context, { job: run, last }, { 'events.jsonl': 'heard before\n' }, run), {
    ending: {
      kind: 'succeededWithoutReport',
      name: 'digits',
      out,
      weightsDigest: 'sha256:9',
      why: 'jobs/team/digits/report.json is not in the workspace',
      next: 'thaw results nightly -n team && thaw predict out/nightly FILE…',
    },
    shown: [],
  });
});

const lastWords = { state: 'Failed', reason: 'NonFinite', message: 'NaN' } as FollowedJob['last'];

for (const [what, job, last, expected] of [
  ['was cancelled', failed('Cancelled'), null, 'cancelled'],
  ['has a Failed condition', failed('TrainerLost'), null, 'TrainerLost'],
  ['failed with a coordinator error', failed('Internal'), lastWords, 'NonFinite'],
  [
    'was cancelled before its status was updated',
    aFineTuneJob(),
    { ...lastWords, state: 'Cancelled' } as never,
    'cancelled',
  ],
  ['has no terminal condition', aFineTuneJob(), null, 'Internal'],
  [
    'failed on a missing file before starting',
    failed('SourceNotFound', { startTime: undefined }),
    null,
    'SourceNotFound',
  ],
  ['was deleted after it had failed', null, lastWords, 'NonFinite'],
  ['was deleted', null, null, 'NotRunning'],
  ['was rejected before starting', failed('JobInvalid', { startTime: undefined }), null, 'JobInvalid'],
] as const) {
  test(`the CLI reports the outcome of a cluster job that ${what}`, async (context) => {
    const { ending } = await endingOf(context, { job, last });
    assert.equal(ending.kind === 'failed' ? ending.code : ending.kind, expected);
    golden(what, JSON.stringify(ending, null, 2));
  });
}

test("a configuration error from a cluster job points to the line in the user's local job file", async (context) => {
  const message = '/job/job.yaml:1:99: spec.train.schedule.stages[1].trainable[1]: no such layer';
  const { ending } = await endingOf(context, { job: null, last: { ...lastWords, message } as never });
  const place = parsed.where(['spec', 'train', 'schedule', 'stages', 1, 'trainable', 1]);
  assert.ok(ending.kind === 'failed');
  assert.deepEqual([ending.code, ending.message], ['NonFinite', `${place}: no such layer`]);
});

test("the CLI reads a cluster job's report directly from the coordinator pod if that pod is still running", async () => {
  const { kubectl, calls } = fakeKubectl({
    'get pods': { items: [{ metadata: { name: 'coordinator' }, status: { phase: 'Running' } }] },
    'exec pod/coordinator --container=coordinator -- cat /workspace/jobs/team/digits/report.json': { name: 'digits' },
  });
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const followed = { job: complete, last: { state: 'Succeeded' } as FollowedJob['last'] };
  const ended = { applied: complete, parsed, followed, view: {} as RunView };
  const ending = await endingOnCluster(world, { name: 'digits', resource, kubectl }, ended);
  assert.deepEqual([ending.kind === 'succeeded' && ending.report, calls.length], [{ name: 'digits' }, 2]);
});
