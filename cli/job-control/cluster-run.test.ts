// Tests the kubectl calls and the output of the job control commands.

import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { paint } from '@thaw/terminal/styled-line.ts';
import type { Command } from 'commander';
import { aFakeCluster } from '../cluster/testing/fake-cluster.ts';
import { cancelCommand, resumeCommand, scaleCommand, suspendCommand } from '../commands/control.ts';
import { statusCommand } from '../commands/status.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { fakeKubectl, type KubectlResponses } from '../testing/fake-kubectl.ts';
import { clusterRun } from './cluster-run.ts';

const resource = 'finetunejobs.thaw.dev';

async function ask(
  context: TestContext,
  command: (world: World) => Command,
  args: readonly string[],
  script: KubectlResponses,
) {
  const { world, calls } = await aFakeCluster(context, script);
  const parsing = command(world)
    .exitOverride()
    .parseAsync([...args, '--kube'], { from: 'user' });
  await parsing;
  const isRequested = calls.map((call) => call.args.join(' '));
  return { said: world.stdoutText(), complaints: world.stderrText(), status: world.status(), isRequested };
}

/** Becomes `then` when it is watched. */
const becomes = (now: FineTuneJob, then: FineTuneJob): KubectlResponses => ({
  [`get ${resource} digits --watch`]: { type: 'MODIFIED', object: then },
  [`get ${resource} digits`]: now,
  'patch ': now,
  'scale ': '',
});
const training = aFineTuneJob();
const suspended = aFineTuneJob({
  spec: { suspend: true },
  conditions: [{ type: 'Suspended', reason: 'Suspended' }],
  status: { state: 'Suspended' },
});
const notSuspended = aFineTuneJob({ conditions: [{ type: 'Suspended', status: 'False', reason: 'NotAsked' }] });
const cancelled = aFineTuneJob({ conditions: [{ type: 'Failed', reason: 'Cancelled', message: 'enough' }] });
const complete = aFineTuneJob({
  conditions: [{ type: 'Complete', reason: 'Trained' }],
  status: {
    state: 'Complete',
    completionTime: '2026-01-05T12:02:13Z',
    result: {
      weightsDigest: 'sha256:9',
      uri: '',
      metrics: { testLoss: '0.2500', testAccuracy: '0.9720', testAuc: '0.99' },
    },
  },
});

interface Case {
  readonly what: string;
  readonly command: (world: World) => Command;
  readonly args: readonly string[];
  readonly script: KubectlResponses;
  readonly said: string;
  readonly isRequested?: string;
}

const cases: readonly Case[] = [
  {
    what: 'a change of the trainer count',
    command: scaleCommand,
    args: ['digits', '4', '-n', 'team'],
    script: becomes(training, training),
    said: 'digits: scaling from 2 trainers to 4\n',
    isRequested: `--namespace=team scale ${resource}/digits --replicas=4`,
  },
  {
    what: 'a completed suspension',
    command: suspendCommand,
    args: ['digits'],
    script: becomes(training, suspended),
    said: 'digits: suspended after step 100; continue with `thaw resume digits --kube`\n',
    isRequested: `patch ${resource} digits --type=merge --patch={"spec":{"suspend":true}} --output=json`,
  },
  {
    what: 'a resumed job',
    command: resumeCommand,
    args: ['digits'],
    script: becomes(suspended, notSuspended),
    said: 'digits: resumed after step 100 with 2 trainers\n',
    isRequested: `patch ${resource} digits --type=merge --patch={"spec":{"suspend":false}} --output=json`,
  },
  {
    what: 'a cancelled job',
    command: cancelCommand,
    args: ['digits', '--reason', 'enough; "now"'],
    script: becomes(training, cancelled),
    said: 'digits: cancelled; `thaw results digits` downloads its logs and events\n',
    isRequested: `patch ${resource} digits --type=merge --patch={"metadata":{"annotations":{"thaw.dev/cancelled":"enough; \\"now\\""}},"spec":{"suspend":true}} --output=json`,
  },
  {
    what: "a running job's progress",
    command: statusCommand,
    args: ['digits'],
    script: becomes(training, training),
    said: `digits training
stage       "block5"
epoch       3, step 100
train       loss 0.4312, accuracy 87.5 %
validation  loss 0.5000, accuracy 85.0 %
progress    41.0 %, about 1:23 left
trainers    1 of 2 ready
output      pvc/thaw/jobs/team/digits
live page   http://127.0.0.1:7003/ while this command runs:
            kubectl port-forward deploy/digits-0123a-coordinator 7003
`,
  },
  {
    what: "a finished job's outcome",
    command: statusCommand,
    args: ['digits', '-n', 'team'],
    script: becomes(complete, complete),
    said: `digits succeeded
test        loss 0.2500, accuracy 97.2 %
weights     sha256:9
output      pvc/thaw/jobs/team/digits
next        thaw results digits -n team
`,
  },
];

for (const { what, command, args, script, said, isRequested } of cases) {
  it(`the CLI's status and control commands with --kube report ${what}`, async (context) => {
    const answer = await ask(context, command, args, script);
    assert.equal(answer.said, said);
    assert.equal(answer.status, 0);
    if (isRequested !== undefined) assert.ok(answer.isRequested.includes(isRequested), answer.isRequested.join('\n'));
  });
}

it('thaw status --kube --watch prints a line per change, then the outcome', async (context) => {
  const answer = await ask(context, statusCommand, ['digits', '--watch'], becomes(training, cancelled));
  const [first = '', second = ''] = answer.said.split('\n');
  assert.equal(first, 'stage "block5", epoch 3, 41.0 %, about 1:23 left, 1/2 trainers');
  assert.equal(second, 'digits cancelled: [Cancelled] enough');
  assert.equal(answer.status, 1);
});

it('thaw status --kube --json uses the same fields as for a local run', async (context) => {
  const { said } = await ask(context, statusCommand, ['digits', '--json'], becomes(complete, complete));
  assert.deepEqual(JSON.parse(said), {
    out: 'pvc/thaw/jobs/team/digits',
    running: false,
    name: 'digits',
    namespace: 'team',
    state: 'Succeeded',
    trainersReady: 1,
    trainersWanted: 0,
    weightsDigest: 'sha256:9',
    test: { loss: 0.25, accuracy: 0.972, auc: 0.99 },
  });
});

const refusals: readonly (Pick<Case, 'what' | 'args' | 'script'> & {
  readonly code: string;
  readonly message: RegExp;
})[] = [
  {
    what: "a trainer count above the job's maximum",
    args: ['digits', '9'],
    script: becomes(training, training),
    code: 'JobInvalid',
    message: /^found 9 trainers; expected 1 to 4$/,
  },
  {
    what: 'a finished job',
    args: ['digits', '2'],
    script: becomes(complete, complete),
    code: 'NotRunning',
    message: /^digits .*succeeded; `thaw results digits`/,
  },
  {
    what: 'a misspelled job name, with a suggestion',
    args: ['digist', '2'],
    script: { [`get ${resource} digist`]: '', [`get ${resource} --output=name`]: `${resource}/digits\n` },
    code: 'NotRunning',
    message: /FineTuneJob digist .* digits\?$/,
  },
  {
    what: 'a missing job file',
    args: ['digits.yaml', '2'],
    script: {},
    code: 'SourceNotFound',
    message: /^digits\.yaml: no such file; .*FineTuneJob$/,
  },
];

for (const { what, args, script, code, message } of refusals) {
  it(`thaw scale --kube rejects ${what}`, async (context) => {
    await assert.rejects(ask(context, scaleCommand, args, script), { code, message });
  });
}

function runOf(job: FineTuneJob, answers: KubectlResponses = {}) {
  const { kubectl } = fakeKubectl(answers);
  return clusterRun(capturedWorld({ cwd: '/', cacheDirectory: '/' }), { name: 'digits', resource, kubectl }, job);
}

it("a cluster job without a maximum trainer count can be scaled up to Thaw's global limit", async () => {
  const job = aFineTuneJob({ spec: { trainers: { ...training.spec.trainers, min: 2, max: undefined } as never } });
  const run = runOf(job, { scale: '' });
  for (const to of [2, 64]) assert.deepEqual(await run.scale(to), { from: 2, isSuspended: false });
  for (const to of [1, 4097])
    await assert.rejects(run.scale(to), {
      code: 'JobInvalid',
      message: new RegExp(`^found ${to} trainers?; expected 2 to 4096$`),
    });
});

it('the CLI refuses to resume a running cluster job, or to cancel, suspend or resume a finished one', async () => {
  await assert.rejects(runOf(training).resume(), { code: 'JobInvalid', message: 'digits is not suspended' });
  await assert.rejects(runOf(complete).cancel(''), { code: 'NotRunning' });
  await assert.rejects(runOf(cancelled).resume(), { code: 'NotRunning' });
  await assert.rejects(runOf(cancelled).suspend(''), { message: /^digits is not running: .*Cancelled;/ });
  const ending = runOf(training, { patch: training, get: { type: 'MODIFIED', object: complete } });
  await assert.rejects(ending.suspend(''), { message: /^not suspended, .*: Trained$/ });
});

it('the status of a recurring job points to the live dashboard only while the newest run is training', async () => {
  const job = aFineTuneJob({
    spec: { repeat: {} as never },
    status: { repeat: { isUnderWay: true, lastRun: 'digits-7' } },
  });
  const pageWith = async (run: FineTuneJob): Promise<string | undefined> => {
    const newest = { ...run, metadata: { ...run.metadata, name: 'digits-7' } };
    const { lines } = await runOf(job, { [`get ${resource} digits-7`]: newest }).status();
    return /deploy\/\S+/.exec(lines.map((spans) => paint(spans, false)).join('\n'))?.[0];
  };
  assert.deepEqual(
    [await pageWith(training), await pageWith(complete)],
    ['deploy/digits-7-0123a-coordinator', undefined],
  );
});

it('thaw status suggests neither the dashboard nor a download for a suspended or unstarted cluster job', async () => {
  const { startTime: _startTime, ...unbegun } = cancelled.status as NonNullable<FineTuneJob['status']>;
  const waiting = aFineTuneJob({ spec: { repeat: {} as never }, status: { repeat: { isUnderWay: false } } });
  for (const job of [suspended, waiting, { ...cancelled, status: unbegun }]) {
    const { lines } = await runOf(job).status();
    assert.equal(paint(lines.at(-1) ?? [], false), 'output      pvc/thaw/jobs/team/digits');
  }
});

it('the logs of a recurring job are read from the pods of its newest run', async () => {
  const job = aFineTuneJob({
    spec: { repeat: {} as never },
    status: { repeat: { isUnderWay: true, lastRun: 'digits-7' } },
  });
  const run = runOf(job, {
    [`get ${resource} digits-7`]: { ...training, metadata: { ...training.metadata, uid: 'seventh' } },
    'get pods --selector=thaw.dev/job-uid=seventh,': new ThawError('AccessDenied', 'pods of the run'),
  });
  await assert.rejects(run.logs({ follow: false }, assert.fail as never), { message: 'pods of the run' });
});

it('Ctrl-C during watch, suspend, resume or cancel of a cluster job exits with status 130', async () => {
  for (const [what, job] of [
    ['watch', training],
    ['suspend', training],
    ['resume', suspended],
    ['cancel', training],
  ] as const) {
    const { kubectl } = fakeKubectl({ patch: job, get: '' });
    const start: typeof kubectl.start = (words) => {
      process.emit('SIGINT', 'SIGINT');
      return kubectl.start(words);
    };
    const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
    const run = clusterRun(world, { name: 'digits', resource, kubectl: { ...kubectl, start } }, job);
    const answer = await (what === 'watch' ? run.watch(() => undefined) : run[what]('enough'));
    assert.deepEqual([answer, world.status()], [null, 130], what);
  }
});

it('a cluster job can be scaled while it is suspended', async () => {
  const run = runOf(suspended, { scale: '' });
  assert.deepEqual([run.out, await run.scale(3)], ['pvc/thaw/jobs/team/digits', { from: 2, isSuspended: true }]);
});
