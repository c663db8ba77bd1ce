// Tests how a local `thaw run` applies its options and its job, with fake processes.

import assert from 'node:assert/strict';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { startGrpcServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { folderWith, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { type FakeRunProcess, fakeRunProcesses } from '../processes/testing/run-processes.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { runCommand } from './run.ts';

async function refuse({ send: say }: FakeRunProcess): Promise<void> {
  say({ ready: false, code: 'DataInvalid', message: 'no samples' });
}

async function aMachine(context: TestContext, spec: object = {}, coordinate = refuse) {
  const { env, started, stopped } = await fakeRunProcesses(context, coordinate);
  const cwd = await folderWith(context, { 'job.yaml': aTinyJob({ spec }) });
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), env };
  /** Resolves with the environment of the newest coordinator. */
  const run = async (...args: readonly string[]): Promise<NodeJS.ProcessEnv> => {
    await runCommand(world).parseAsync([...args, '--json'], { from: 'user' });
    return started.findLast(({ name }) => name === 'coordinator')?.env ?? {};
  };
  return { cwd, world, run, started, stopped };
}

it('thaw run passes the job file, output folder and certificates to the coordinator as absolute paths', async (context) => {
  const { cwd, world, run } = await aMachine(context);
  context.mock.method(Date, 'now', () => 5000);
  const told = async (...args: string[]) => {
    const { THAW_JOB_FILE, THAW_OUT, THAW_CERTS, THAW_JOB_OVERRIDES = '' } = await run('job.yaml', ...args);
    return [THAW_JOB_FILE, THAW_OUT, THAW_CERTS, JSON.parse(THAW_JOB_OVERRIDES).fresh];
  };
  const file = `${cwd}/job.yaml`;
  assert.deepEqual(await told(), [file, `${cwd}/out`, '', 0]);
  world.env.THAW_CERTS = 'usual';
  assert.deepEqual(await told('--out', 'other'), [file, `${cwd}/other`, `${cwd}/usual`, 0]);
  assert.deepEqual(await told('--certs', 'own', '--fresh'), [file, `${cwd}/out`, `${cwd}/own`, 5000]);
  assert.equal(world.status(), 1);
});

it('thaw run creates a timestamped output folder for each new run of a recurring job', async (context) => {
  const spec = { repeat: { schedule: '@daily' } };
  const { cwd, world, run, started } = await aMachine(context, spec);
  assert.match((await run('job.yaml')).THAW_OUT ?? '', /\/out-\d{6}-\d{6}$/);
  const given = { jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir: cwd };
  await writeSavedJob(path.join(cwd, 'stopped'), given, aPreparedJob({ stages: [aStage()] }));
  const { THAW_OUT, THAW_JOB_FILE } = await run('--resume', 'stopped');
  assert.deepEqual([THAW_OUT, THAW_JOB_FILE], [`${cwd}/stopped`, '']);
  const before = started.length;
  await writeJobMarker(path.join(cwd, 'out'), {
    uid: '01TEST',
    name: 'tiny',
    jobDigest: 'sha256:0',
    pid: process.pid,
    state: 'Running',
  });
  await run('job.yaml');
  assert.match(world.stdoutText(), /"code":"OutputConflict","message":"out is still running/);
  assert.equal(started.length, before);
});

it('thaw run stops with a "not started" message if it receives SIGTERM before training begins', async (context) => {
  const { world, run } = await aMachine(
    context,
    {},
    async () => void setImmediate(() => process.emit('SIGTERM', 'SIGTERM')),
  );
  await run('job.yaml');
  assert.match(world.stderrText(), /^stopping after SIGTERM: .*not started; .*\n$/);
  assert.equal(world.status(), 130);
});

for (const [what, trainers, args, first, scaled] of [
  ['autoscales if no trainer count is given', { replicas: undefined }, [], 1, [3]],
  ['keeps the trainer count from the job file', { replicas: 2 }, [], 2, []],
  ['keeps the trainer count from --trainers', { replicas: undefined }, ['--trainers', '2'], 2, []],
  ['autoscales despite --trainers if the job enables autoscale', { autoscale: {} }, ['--trainers', '2'], 2, [3]],
] as const) {
  it(`a local thaw run ${what}`, async (context) => {
    const isRequested: number[] = [];
    let updates = 0;
    const services = quietServices({
      status: () => ({ state: 'Training', trainersAsked: first, advice: { trainers: 3 } }),
      ended: () => ++updates > 1 && isRequested.length >= scaled.length && process.emit('SIGINT', 'SIGINT'),
      scale(replicas) {
        isRequested.push(replicas);
        return null;
      },
    });
    const server = await startGrpcServer('127.0.0.1:0', services, openAccess);
    context.after(() => server.close());
    const spec = { trainers: { ...trainers, engine: 'cpu' } };
    const { world, run, started } = await aMachine(context, spec, async ({ env, send: say, receive: told }) => {
      await writeFiles('/', { [resultFiles(env.THAW_OUT as string).token]: 'secret' });
      say({ claimed: true });
      await told();
      say({ ready: true, grpcPort: server.port, pageAddress: `127.0.0.1:${server.port}` });
    });
    const underWay = context.mock.method(world, 'notifyStarted');
    await run('job.yaml', ...args);
    assert.deepEqual([started.filter(({ name }) => name.startsWith('trainer-')).length, isRequested], [first, scaled]);
    assert.match(world.stderrText(), /^stopping: .*checkpoint; /m);
    assert.equal(underWay.mock.callCount(), 1);
  });
}

it('thaw run forwards --trainers, --set, --overwrite and --listen to the coordinator', async (context) => {
  const { run, started, stopped } = await aMachine(context, { trainers: { threads: 3 } });
  const args = '--overwrite --trainers 1 --set train.seed=2 --listen 127.0.0.1:7100 --insecure-plaintext'.split(' ');
  const { THAW_JOB_OVERRIDES = '', THAW_LISTEN, THAW_INSECURE_PLAINTEXT } = await run('job.yaml', ...args);
  assert.deepEqual(JSON.parse(THAW_JOB_OVERRIDES), {
    trainers: 1,
    overwrite: true,
    fresh: 0,
    resume: false,
    finish: false,
    set: ['train.seed=2'],
  });
  assert.deepEqual([THAW_LISTEN, THAW_INSECURE_PLAINTEXT], ['127.0.0.1:7100', '1']);
  assert.deepEqual([started[1]?.env.THAW_THREADS_AHEAD, stopped], ['3', ['trainer-0', 'coordinator']]);
});

it('thaw run --resume --finish tells the coordinator to end a stopped run without further training', async (context) => {
  const { cwd, run } = await aMachine(context);
  const given = { jobText: aTinyJob(), fileName: 'job.yaml', baseDir: cwd };
  await writeSavedJob(path.join(cwd, 'out'), given, aPreparedJob({ stages: [aStage()] }));
  await writeFiles(cwd, { 'out/events.jsonl': '{"kind":"epochEvaluated"}\n' });
  const { THAW_JOB_OVERRIDES = '', THAW_LISTEN } = await run('--resume', 'out', '--finish');
  assert.deepEqual(JSON.parse(THAW_JOB_OVERRIDES), { overwrite: false, fresh: 0, resume: true, finish: true });
  assert.equal(THAW_LISTEN, '127.0.0.1:0');
});

it('a second Ctrl-C makes thaw run stop the coordinator and trainers immediately', async (context) => {
  let atOnce: readonly string[] = [];
  const machine = await aMachine(context, {}, async () => {
    await turn();
    for (let i = 0; i < 2; i++) process.emit('SIGINT', 'SIGINT');
    atOnce = [...machine.stopped];
  });
  await machine.run('job.yaml');
  assert.deepEqual(atOnce, ['coordinator', 'trainer-0']);
});
