// Tests `thaw run --kube` against a real gRPC server. Only kubectl is faked.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isRunning } from '@thaw/common/system/running-process.ts';
import { type GrpcServer, startViewServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { runCommand } from '../commands/run.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { FinalOutput, type KubectlResponses } from '../testing/fake-kubectl.ts';
import { scriptedCluster } from '../testing/scripted-kubectl.ts';
import { scriptedPrograms } from '../testing/scripted-processes.ts';
import type { RunView } from '../view/run-view.ts';
import { simulateRun } from '../view/testing/simulated-run.ts';
import { trainOnCluster } from './run-on-cluster.ts';
import { aFakeCluster, fakeCluster } from './testing/fake-cluster.ts';

const { updates, report } = simulateRun();
const lines = updates.flatMap(({ update }) => update.events);
const last = updates.at(-1)?.update.status as JobStatus;

/** Tells the first `count` events; `isEnd`: and that the job is over. */
async function aCoordinator(context: TestContext, count: number, isEnd: boolean): Promise<GrpcServer> {
  const services = quietServices({
    status: () => (isEnd ? last : { name: 'digits', state: 'Training' }),
    events: (from) => ({ lines: lines.slice(from, count), next: count }),
    ended: () => isEnd,
  });
  const server = await startViewServer('127.0.0.1:0', services, { job: 'any', refused: () => undefined });
  context.after(() => server.close());
  return server;
}

const forwards = ({ port }: GrpcServer) => `Forwarding from 127.0.0.1:${port} -> 7001\n`;
const event = (object: FineTuneJob) => ({ type: 'ADDED', object });
const pod = { metadata: { name: 'digits-0123a-coordinator-x' }, status: { phase: 'Running' } };
const job = 'finetunejobs.thaw.dev';

async function aCluster(context: TestContext, answers: KubectlResponses) {
  const cluster = await aFakeCluster(context, {
    [`get ${job} digits --watch`]: event(aFineTuneJob()),
    [`get ${job} digits`]: '',
    apply: aFineTuneJob(),
    'get pods': { items: [pod] },
    exec: JSON.stringify(report),
    ...answers,
  });
  return { ...cluster, run: await runOfDigits(cluster.world) };
}

async function runOfDigits(world: World) {
  await writeFile(path.join(world.cwd, 'digits.yaml'), aTinyJob({ metadata: { name: 'digits' } }));
  return (...args: readonly string[]) =>
    runCommand(world)
      .exitOverride()
      .parseAsync(['digits.yaml', '--kube', ...args], { from: 'user' });
}

it('thaw run --kube prints each event once across a coordinator failover, then the outcome', async (context) => {
  const first = await aCoordinator(context, 5, false);
  const second = await aCoordinator(context, lines.length, true);
  const { world, run, calls } = await aCluster(context, { 'port-forward': [forwards(first), forwards(second)] });
  const ran = run('--json', '-n', 'team', '--trainers', '2');
  while (world.stdoutText().split('\n').length <= 5) await new Promise((resolve) => setTimeout(resolve, 5));
  await first.close();
  await ran;
  const written = world.stdoutText().split('\n').slice(0, -1);
  assert.deepEqual(written.slice(0, -1), lines);
  const end = JSON.parse(written.at(-1) as string) as Record<string, unknown>;
  assert.deepEqual(
    [end.kind, end.outcome, end.out, end.weightsDigest],
    ['runEnded', 'succeeded', 'pvc/thaw/jobs/team/digits', report.weightsDigest],
  );
  assert.equal(end.predictCommand, 'thaw results digits -n team && thaw predict out/digits FILE…');
  assert.equal(world.status(), 0);
  const applied = calls.find(({ args }) => args.includes('apply'));
  const { spec } = JSON.parse(applied?.input ?? '') as FineTuneJob;
  assert.deepEqual(
    [spec.trainers.replicas, spec.snapshot],
    [2, undefined],
    'the cluster fills in what the file leaves out',
  );
});

it('Ctrl-C in thaw run --kube stops all local child processes, but leaves the cluster job running', async (context) => {
  const coordinator = await aCoordinator(context, 5, false);
  // These calls are real processes, which could be left behind.
  const { world, calls } = await scriptedCluster(context, {
    [`get ${job} digits --watch`]: { stdout: event(aFineTuneJob()), stays: true },
    [`get ${job} digits`]: { stdout: '' },
    apply: { stdout: aFineTuneJob() },
    'get pods': { stdout: { items: [pod] } },
    'port-forward': { stdout: forwards(coordinator), stays: true },
  });
  const run = await runOfDigits(world);
  const ran = run('--context', 'test');
  while (!world.stderrText().includes('trainers')) await new Promise((resolve) => setTimeout(resolve, 5));
  process.emit('SIGINT');
  await ran;
  const forward = 'kubectl --context test port-forward deploy/digits-0123a-coordinator 7003';
  const page = /live page: http:\/\/127\.0\.0\.1:7003\/.*\n.*?(kubectl .*)\n/.exec(world.stderrText());
  assert.equal(page?.[1], forward);
  assert.match(
    world.stderrText(),
    /digits keeps running.*\nwatch +thaw status digits --kube --watch --context test\nstop +thaw cancel digits --kube --context test\ndownload +thaw results digits --context test\n$/,
  );
  assert.equal(world.status(), 130);
  const pids = (await calls()).map(({ pid }) => pid);
  while (pids.some((pid) => isRunning(pid))) await new Promise((resolve) => setTimeout(resolve, 5));
});

it('thaw run --kube reports why a job is not starting, and why it failed', async (context) => {
  const waiting = { type: 'Running', status: 'False', reason: 'Unschedulable', message: '0/3 nodes are free' } as const;
  const failed = {
    type: 'Failed',
    status: 'True',
    reason: 'SourceNotFound',
    message: '/job/job.yaml:7:7: spec.data.source: data/x is not there',
  } as const;
  const events = [
    JSON.stringify(event(aFineTuneJob({ conditions: [waiting] }))),
    JSON.stringify(event(aFineTuneJob({ conditions: [failed], status: { startTime: undefined } as object }))),
  ];
  const { world, run } = await aCluster(context, {
    'get pods': { items: [] },
    [`get ${job} digits --watch`]: [new FinalOutput(`${events[0]}\n`), `${events[1]}\n`],
    [`get ${job} digits`]: ['', aFineTuneJob({ conditions: [waiting] })],
  });
  await run();
  assert.match(world.stderrText(), /Unschedulable: 0\/3 nodes are free\n/);
  assert.match(
    world.stderrText(),
    /error \[SourceNotFound\] digits\.yaml:19:13: spec\.data\.source: data\/x is not there\nNothing was written\. `thaw upload digits\.yaml`/,
  );
  assert.equal(world.status(), 1);
});

it('thaw run --kube does not replace a finished job of the same name without --overwrite', async (context) => {
  const over = aFineTuneJob({ conditions: [{ type: 'Complete', reason: 'Trained' }] });
  const { world, run, calls } = await aCluster(context, { [`get ${job} digits`]: over });
  Object.assign(world, { command: './thaw' });
  await run();
  assert.match(world.stderrText(), /^error \[OutputConflict\] job digits .*\(Trained\); `\.\/thaw results digits` /);
  assert.deepEqual(
    calls.map(({ args }) => args[0]),
    ['get'],
  );
});

for (const flags of [[], ['--overwrite']]) {
  it(`thaw run --kube replaces a failed job with one that ${flags[0] ? 'starts over' : 'continues it'}`, async (context) => {
    const failed = aFineTuneJob({ conditions: [{ type: 'Failed', reason: 'BucketUnavailable' }] });
    const { run, calls } = await aCluster(context, {
      [`get ${job} digits`]: failed,
      delete: '',
      apply: new Error('stop'),
    });
    await run(...flags);
    assert.deepEqual(
      calls.map(({ args }) => args[0]),
      ['get', 'delete', 'apply'],
    );
    assert.equal(JSON.parse(calls[2]?.input ?? '').metadata.annotations?.['thaw.dev/overwrite'], flags[0] && 'true');
  });
}

it('thaw run --kube rejects local-only options such as --out', async (context) => {
  const { run } = await aCluster(context, {});
  await assert.rejects(run('--out', 'there'), { message: /^error: --out .*with --kube/ });
});

async function endingWith(context: TestContext, view: Partial<RunView> = {}) {
  const cwd = await temporaryFolder(context);
  await writeFile(path.join(cwd, 'digits.yaml'), aTinyJob({ metadata: { name: 'digits' } }));
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), command: './thaw' };
  return trainOnCluster(world, 'digits.yaml', { namespace: 'team', overwrite: false, set: [] }, () => view as RunView);
}

it("thaw run --kube on a recurring job reports the outcome of the job's current run", async (context) => {
  const repeat = { isUnderWay: true, lastRun: 'digits-2' };
  fakeCluster(context, {
    [`get ${job} digits-2`]: aFineTuneJob({
      conditions: [{ type: 'Failed', reason: 'Cancelled' }],
      status: { startTime: undefined } as object,
    }),
    [`get ${job} digits`]: '',
    apply: aFineTuneJob({ spec: { repeat: { schedule: '@daily' } as never }, status: { repeat } }),
  });
  const ending = await endingWith(context);
  assert.match(ending.kind === 'cancelled' ? ending.kept : '', /`\.\/thaw logs digits-2 --kube -n team`/);
});

it('Ctrl-C before the cluster responds suggests thaw status to check whether the job was created', async (context) => {
  const started = scriptedPrograms(context, () => process.emit('SIGINT', 'SIGINT'));
  const ending = await endingWith(context);
  assert.ok(ending.kind === 'cancelled');
  assert.match(ending.kept, /^SIGINT; `\.\/thaw status digits --kube -n team` /);
  started[0]?.child.kill();
});

it('if the CLI fails after submitting a job, thaw run --kube says that the job remains on the cluster', async (context) => {
  fakeCluster(context, { [`get ${job} digits`]: '', apply: aFineTuneJob() });
  const starting = (): never => {
    throw new ThawError('StorageFailed', 'no room');
  };
  const ending = await endingWith(context, { starting });
  assert.ok(ending.kind === 'failed');
  assert.deepEqual([ending.code, ending.message, ending.logLines], ['StorageFailed', 'no room', []]);
  assert.match(ending.kept, /on the cluster; `\.\/thaw status digits --kube -n team` /);
});

it('thaw run --kube rejects data outside the job folder before contacting the cluster', async (context) => {
  const { world, run, calls } = await aCluster(context, { apply: new ThawError('ClusterFailed', 'no room') });
  await run('--set', 'data.source=file:../pictures');
  assert.match(world.stderrText(), /\[JobInvalid\] .*file:\.\.\/pictures is outside.*\nNothing was started/s);
  assert.equal(calls.length, 0);
  await run('--set', 'train.seed=3');
  assert.equal(JSON.parse(calls.at(-1)?.input ?? '').spec.train.seed, 3);
});
