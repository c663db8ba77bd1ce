import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import os from 'node:os';
import { it, type TestContext } from 'node:test';
import { status } from '@grpc/grpc-js';
import { startGrpcServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import type { JobView } from '@thaw/coordinator/adapters/jobs-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import type { JobsHandlers } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import { brokerFallbackText } from '@thaw/results/event-text.ts';
import { folderWith, temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { hangingUpServer, listenOnLoopback } from '../../test/support/loopback-server.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedPrograms, withoutPauses } from '../testing/scripted-processes.ts';
import { joinCommand } from './join.ts';

for (const data of ['nowhere', 'list.csv']) {
  it(`thaw join rejects --data ${data}, which is not a folder, before connecting`, async (context) => {
    const cwd = await folderWith(context, { 'list.csv': 'path,label\n' });
    const world = capturedWorld({ cwd, cacheDirectory: cwd });
    const onConnection = context.mock.fn((socket: Socket) => socket.destroy());
    const address = await listenOnLoopback(context, createServer(onConnection));
    const joining = joinCommand(world).parseAsync([address, '--data', data], { from: 'user' });
    await assert.rejects(joining, {
      code: 'SourceNotFound',
      message: new RegExp(`^--data ${data}: .* ${cwd}/${data}; `),
    });
    assert.equal(onConnection.mock.callCount(), 0);
  });
}

const name = `${os.hostname()}-${process.pid}`;

/** A run that wants a token, and a machine that has a copy of it. */
async function aRun(context: TestContext, view: Partial<JobView> = {}, jobs: Partial<JobsHandlers> = {}) {
  const services = quietServices({ status: () => ({ name: 'digits', state: 'Training', message: 'step 7' }), ...view });
  const server = await startGrpcServer(
    '127.0.0.1:0',
    { ...services, jobs: { ...services.jobs, ...jobs } as JobsHandlers },
    { ...openAccess, token: 'sesame' },
  );
  context.after(() => server.close());
  const cwd = await folderWith(context, { token: 'sesame\n', 'copy/list.csv': '' });
  await writeFile(`${cwd}/nats-server`, '#!/bin/sh\necho v2.99.0\n', { mode: 0o755 });
  const env: NodeJS.ProcessEnv = { PATH: cwd, THAW_WITHOUT_TENSORFLOW: '1', THAW_TOKEN: ' sesame\n' };
  const world = { ...capturedWorld({ cwd, cacheDirectory: `${cwd}/cache` }), env };
  const join = (...args: string[]) => joinCommand(world).parseAsync(args, { from: 'user' });
  return { world, join, address: `127.0.0.1:${server.port}`, pauses: withoutPauses(context) };
}

it('thaw join starts a trainer with the given coordinator address, token and data folder', async (context) => {
  const { world, join, address } = await aRun(context);
  Object.assign(world.env, { THAW_TOKEN: 'of another run', HF_TOKEN: 'mine' });
  const started = scriptedPrograms(context, () => process.emit('SIGINT', 'SIGINT'));
  const listeners = process.listenerCount('SIGINT');
  await join(address, '--token', 'token', '--data', 'copy');
  const env = Object.entries(started[0]?.env ?? {}).filter(([variable]) => /^(THAW|HF)_/.test(variable));
  assert.deepEqual(Object.fromEntries(env), {
    THAW_WITHOUT_TENSORFLOW: '1',
    THAW_LAUNCHED: '1',
    THAW_GUEST: '1',
    THAW_COORDINATOR: address,
    THAW_TRAINER_NAME: name,
    THAW_TOKEN: 'sesame',
    THAW_GRACE_SECONDS: '20',
    THAW_CERTS: '',
    THAW_DATA: `${world.cwd}/copy`,
    THAW_INSECURE_PLAINTEXT: '',
    THAW_TRAINER_LISTEN: '127.0.0.1:0',
    THAW_LOG_LEVEL: 'warn',
    THAW_CACHE: world.cacheDirectory,
  });
  assert.match(world.stdoutText(), new RegExp(`^${name} .*digits at ${address}; .*\n${name} has left; .*\n$`));
  assert.deepEqual([started.map(({ child }) => child.signal), world.status()], [['SIGTERM'], 0]);
  assert.equal(process.listenerCount('SIGINT'), listeners);
});

it('thaw join stops its trainer when the run ends', async (context) => {
  const started = scriptedPrograms(context, () => undefined);
  const { world, join, address, pauses } = await aRun(context, {
    status: () => ({ name: 'digits', state: started.length > 0 ? 'Succeeded' : 'Training', message: 'all done' }),
    ended: () => true,
  });
  await join(address);
  const end = `${name} is no longer training digits: succeeded, all done`;
  assert.deepEqual(world.stdoutText().split('\n').slice(1, -1), [end]);
  assert.deepEqual(pauses, [3000, 3000], 'it gets time to end by itself, and then to heed the signal');
  assert.deepEqual([started.map(({ child }) => child.signal), world.status()], [['SIGTERM'], 0]);
});

it('thaw join does not restart a trainer that exits with status 0', async (context) => {
  const { world, join, address } = await aRun(context);
  const started = scriptedPrograms(context, ({ child }) => child.end(0));
  await join(address);
  assert.deepEqual([started.length, world.status(), world.stderrText()], [1, 0, '']);
  assert.match(world.stdoutText(), /no longer training digits/);
});

it('thaw join fails with the error that its trainer reports', async (context) => {
  const { join, address } = await aRun(context);
  const stderr = 'error [EngineClassMismatch] other bits\n';
  const started = scriptedPrograms(context, ({ child }) => child.end(1, { stderr }));
  await assert.rejects(join(address), { code: 'EngineClassMismatch', message: `${name}: other bits` });
  assert.equal(started.length, 1);
});

it('thaw join restarts a crashing trainer with backoff, and gives up after five restarts', async (context) => {
  const { world, join, address, pauses } = await aRun(context);
  const started = scriptedPrograms(context, ({ child }) => child.end(3));
  await assert.rejects(join(address), { code: 'TrainerLost', message: /code 3, after 5 / });
  assert.deepEqual([started.length, pauses.slice(0, 4)], [6, [1000, 2000, 4000, 8000]]);
  assert.equal(world.stderrText().match(/^warning: .* restarting it/gm)?.length, 5);
});

it('thaw join starts no trainer for a finished run, or without a valid token', async (context) => {
  const { world, join, address } = await aRun(context, { status: () => ({ name: 'digits', state: 'Failed' }) });
  const started = scriptedPrograms(context, ({ child }) => child.end(0));
  await assert.rejects(join(address), { code: 'NotRunning', message: new RegExp(`^digits at ${address} .*: Failed$`) });
  await assert.rejects(join(address, '--token', 'gone'), { code: 'SourceNotFound', message: /^--token gone: ENOENT/ });
  world.env.THAW_TOKEN = 'of another run';
  await assert.rejects(join(address), { code: 'AccessDenied' });
  assert.deepEqual(started, []);
});

it('thaw join reports an unreachable coordinator', async (context) => {
  const cwd = await temporaryFolder(context);
  const address = await hangingUpServer(context);
  const joining = joinCommand(capturedWorld({ cwd, cacheDirectory: cwd })).parseAsync([address], { from: 'user' });
  await assert.rejects(joining, { code: 'NotRunning', message: /^127\S+: no coordinator/ });
});

it('thaw join requires certificates or --insecure-plaintext for a non-loopback address', async (context) => {
  const { world, join, address } = await aRun(context);
  // The file of the token is missing, so that the command ends before it dials.
  const args = [address.replace('127.0.0.1', '0.0.0.0'), '--token', 'gone'];
  await assert.rejects(join(...args), { code: 'AccessDenied', message: /--certs .*--insecure-plaintext/ });
  await assert.rejects(join(...args, '--insecure-plaintext'), { code: 'SourceNotFound' });
  await assert.rejects(join(...args, '--certs', 'certs'), { code: 'SourceNotFound' });
  world.env.THAW_CERTS = 'certs';
  await assert.rejects(join(...args), { code: 'SourceNotFound' });
});

it('thaw join passes THAW_DATA, THAW_LOG_LEVEL and --insecure-plaintext to its trainer', async (context) => {
  const { world, join, address } = await aRun(context);
  Object.assign(world.env, { THAW_DATA: '/data', THAW_LOG_LEVEL: 'debug' });
  const started = scriptedPrograms(context, ({ child }) => child.end(0));
  await join(address, '--insecure-plaintext');
  const { THAW_DATA, THAW_LOG_LEVEL, THAW_INSECURE_PLAINTEXT } = started[0]?.env ?? {};
  assert.deepEqual([THAW_DATA, THAW_LOG_LEVEL, THAW_INSECURE_PLAINTEXT], ['/data', 'debug', '1']);
});

it('thaw join stops its trainer once the coordinator has been unreachable for over 30 seconds', async (context) => {
  let seconds = 100;
  context.mock.method(performance, 'now', () => seconds * 1000);
  const Watch: JobsHandlers['Watch'] = (call) => {
    seconds += 10;
    call.emit('error', { code: status.UNAVAILABLE, details: 'away' });
  };
  const { world, join, address } = await aRun(context, {}, { Watch });
  const started = scriptedPrograms(context, () => undefined);
  await join(address);
  assert.equal(world.stdoutText().split('\n').at(-2), `${name} is no longer training digits: no status was received`);
  // It is first missed at 110 seconds.
  assert.deepEqual([seconds, started.map(({ child }) => child.signal)], [150, ['SIGTERM']]);
});

it('thaw join continues with a warning if nats-server cannot be installed', async (context) => {
  const { world, join, address } = await aRun(context);
  // The cache folder cannot be created below a file.
  Object.assign(world.env, { PATH: '', THAW_CACHE: `${world.cwd}/token/cache` });
  const started = scriptedPrograms(context, ({ child }) => child.end(0));
  await join(address);
  assert.deepEqual([started.length, world.status()], [1, 0]);
  assert.match(world.stderrText(), /^warning: cannot install nats-server: .*broker/);
});

it('thaw join warns about an unreachable peer trainer only once, even after a trainer restart', async (context) => {
  const { world, join, address } = await aRun(context);
  const stderr = `other\n${JSON.stringify({ peer: 'trainer-0', reason: 'timed out', msg: brokerFallbackText })}\n`;
  const statuses = [3, 0];
  scriptedPrograms(context, ({ child }) => child.end(statuses.shift() ?? 0, { stderr }));
  await join(address);
  assert.deepEqual(statuses, []);
  assert.deepEqual(world.stderrText().match(/^warning: cannot reach.*/gm), [
    `warning: ${brokerFallbackText} (trainer-0: timed out)`,
  ]);
});
