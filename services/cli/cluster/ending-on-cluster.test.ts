import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { labels } from '@thaw/common/cluster/names.ts';
import { parseJobFile } from '@thaw/common/job/parse.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { playedKubectl, workspaceAnswers } from '../testing/played-kubectl.ts';
import type { RunView } from '../view/run-view.ts';
import { resource } from './cluster-job.ts';
import { endingOnCluster } from './ending-on-cluster.ts';
import type { Heard } from './follow-on-cluster.ts';

const parsed = parseJobFile(aTinyJob(), 'job.yaml');
const out = 'pvc/thaw/jobs/team/digits';
const kept = `Kept: what it wrote, in ${out}; \`thaw logs digits --kube -n team\` shows its logs. No model was written.`;
const complete = aFineTuneJob({ conditions: [{ type: 'Complete', reason: 'Trained' }] });
const failed = (reason: string, status = {}) =>
  aFineTuneJob({ conditions: [{ type: 'Failed', reason, message: 'why' }], status });

/** The ending of a job whose coordinator is gone. `files`: what it has left in the workspace. */
async function endingOf(context: TestContext, heard: Heard, files = {}, applied: FineTuneJob = aFineTuneJob()) {
  const root = await temporaryFolder(context);
  await writeFiles(`${root}/jobs/team/digits`, files);
  const { kubectl } = playedKubectl({ ...workspaceAnswers, 'get pods': { items: [] } }, root);
  const shown: string[] = [];
  const view = { update: ({ events }) => void shown.push(...events) } as RunView;
  const world = capturedWorld({ cwd: root, cacheDirectory: root });
  const ending = await endingOnCluster(world, { name: 'digits', resource, kubectl }, { applied, parsed, heard, view });
  return { ending, shown };
}

test('events and report of a job that nobody heard to its end come from the workspace', async (context) => {
  const files = { 'events.jsonl': 'one\ntwo\ntorn', 'report.json': '{"name":"digits"}' };
  const predictCommand = 'thaw results digits -n team && thaw predict out/digits FILE…';
  assert.deepEqual(await endingOf(context, { job: complete, last: null }, files), {
    ending: { kind: 'succeeded', out, report: { name: 'digits' }, predictCommand },
    shown: ['one', 'two'],
  });
});

test('a run has succeeded though its report cannot be read, and is fetched by the job that repeats', async (context) => {
  const last = { state: 'Succeeded', weightsDigest: 'sha256:9' } as Heard['last'];
  const run = { ...complete, metadata: { ...complete.metadata, labels: { [labels.runOf]: 'nightly' } } };
  assert.deepEqual(await endingOf(context, { job: run, last }, { 'events.jsonl': 'heard before\n' }, run), {
    ending: {
      ...{ kind: 'succeededUnread', name: 'digits', out, weightsDigest: 'sha256:9' },
      why: 'jobs/team/digits/report.json is not in the workspace',
      next: 'thaw results nightly -n team && thaw predict out/nightly FILE…',
    },
    shown: [],
  });
});

const refusal = (code: string, message: string, left = kept) => ({
  kind: 'failed',
  code,
  message,
  kept: left,
  logLines: [],
});
const lastWords = { state: 'Failed', reason: 'NonFinite', message: 'NaN' } as Heard['last'];
const anew = 'Nothing was written; `thaw run job.yaml --kube --overwrite -n team` begins anew.';

for (const [what, job, last, expected] of [
  ['was cancelled', failed('Cancelled'), null, { kind: 'cancelled', kept }],
  ['has failed by its condition', failed('TrainerLost'), null, refusal('TrainerLost', 'why')],
  ['has failed in the words of its coordinator', failed('Internal'), lastWords, refusal('NonFinite', 'NaN')],
  [
    'was cancelled before its object says so',
    aFineTuneJob(),
    { ...lastWords, state: 'Cancelled' } as never,
    { kind: 'cancelled', kept },
  ],
  ['has no end in its object', aFineTuneJob(), null, refusal('Internal', 'it ended without a reason')],
  [
    'lacked a file before it began',
    failed('SourceNotFound', { startTime: undefined }),
    null,
    refusal(
      'SourceNotFound',
      'why',
      anew.replace('; ', '. `thaw upload job.yaml -n team` puts there what the job names; '),
    ),
  ],
  ['was deleted after it had failed', null, lastWords, refusal('NonFinite', 'NaN')],
  ['was deleted', null, null, refusal('NotRunning', 'the FineTuneJob digits was deleted before it was over')],
  [
    'was refused before it began',
    failed('JobInvalid', { startTime: undefined }),
    null,
    refusal('JobInvalid', 'why', anew),
  ],
] as const) {
  test(`a job that ${what} says so, and what is kept`, async (context) => {
    assert.deepEqual((await endingOf(context, { job, last })).ending, expected);
  });
}

test("a place in the cluster's copy of the job file is shown in the user's own", async (context) => {
  const message = '/job/job.yaml:1:99: spec.train.schedule.stages[1].trainable[1]: no such layer';
  const { ending } = await endingOf(context, { job: null, last: { ...lastWords, message } as never });
  const place = parsed.where(['spec', 'train', 'schedule', 'stages', 1, 'trainable', 1]);
  assert.deepEqual(ending, refusal('NonFinite', `${place}: no such layer`));
});

test("the report is read in the coordinator's pod while that runs, and no other pod is started", async () => {
  const { kubectl, calls } = playedKubectl({
    'get pods': { items: [{ metadata: { name: 'coordinator' }, status: { phase: 'Running' } }] },
    'exec pod/coordinator --container=coordinator -- cat /workspace/jobs/team/digits/report.json': { name: 'digits' },
  });
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const heard = { job: complete, last: { state: 'Succeeded' } as Heard['last'] };
  const ended = { applied: complete, parsed, heard, view: {} as RunView };
  const ending = await endingOnCluster(world, { name: 'digits', resource, kubectl }, ended);
  assert.deepEqual([ending.kind === 'succeeded' && ending.report, calls.length], [{ name: 'digits' }, 2]);
});
