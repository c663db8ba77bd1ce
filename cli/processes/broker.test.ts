// The killed launcher and its successor on the same store are real processes. Brokers that only report a port, or fail
// to, are fakes.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmod, readdir, readFile, stat } from 'node:fs/promises';
import { connect } from 'node:net';
import path from 'node:path';
import { after, it, type TestContext } from 'node:test';
import { userName } from '@thaw/common/network/broker-config.ts';
import { natsServerPath } from '../../packages/setup/locations.mjs';
import { compiledScript } from '../../test/support/compiled-script.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { type BrokerOptions, startBroker, withFewThreads } from './broker.ts';
import { startChild } from './child.ts';
import { mockMachine } from './testing/mock-machine.ts';
import { fakeBrokerPort, fakeRunProcesses } from './testing/run-processes.ts';

const skip = natsServerPath(process.env) ? false : 'nats-server is missing: run ./thaw doctor';

const folder = await temporaryFolder({ after });

const options = () => ({
  start: startChild,
  directory: path.join(folder, 'broker'),
  logFile: path.join(folder, 'log'),
  env: process.env,
  uid: '01TEST',
  host: '127.0.0.1',
  certificates: null,
});

/** Reports the address of its broker and stays. */
const launcher = (): string => {
  const { start: _, ...plain } = options();
  const modules = ['./broker.ts', './child.ts'].map((file) => JSON.stringify(path.join(import.meta.dirname, file)));
  return `
    const { startBroker } = await import(${modules[0]});
    const { startChild } = await import(${modules[1]});
    const { urls } = await startBroker({ ...${JSON.stringify(plain)}, start: startChild });
    console.log(urls.trainer);
    setInterval(() => undefined, 1000);
  `;
};

async function isListening(url: string): Promise<boolean> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

it('a new message broker starts only after the orphaned broker of a killed CLI has exited', {
  skip,
}, async (context) => {
  const args = [await compiledScript(context, launcher())];
  const first = startChild({ name: 'launcher', command: process.execPath, args, env: process.env });
  const said = new Promise<string>((resolve) => first.onLine(resolve));
  const url = await Promise.race([said, first.exited.then(() => assert.fail(first.errorSummary()))]);
  process.kill(first.pid, 'SIGKILL');
  await first.exited;
  const { child, urls } = await startBroker(options());
  try {
    assert.deepEqual([await isListening(url), await isListening(urls.trainer)], [false, true]);
  } finally {
    await child.stop(1000);
  }
});

async function played(context: TestContext, changes: Partial<BrokerOptions>) {
  const { env, started } = await fakeRunProcesses(context, async () => undefined);
  const directory = path.join(await temporaryFolder(context), 'broker');
  return { started, directory, start: () => startBroker({ ...options(), env, directory, ...changes }) };
}

it('each broker user has its own password, stored in files that only the owner can read', async (context) => {
  const { start, directory } = await played(context, { host: '0.0.0.0', certificates: '/certs' });
  const { urls } = await start();
  const { coordinator, trainer } = JSON.parse(await readFile(path.join(directory, 'passwords.json'), 'utf8'));
  assert.notEqual(coordinator, trainer);
  assert.deepEqual(urls, {
    coordinator: `tls://${userName('01TEST', 'coordinator')}:${coordinator}@127.0.0.1:${fakeBrokerPort}`,
    trainer: `tls://${userName('01TEST', 'trainer')}:${trainer}@0.0.0.0:${fakeBrokerPort}`,
  });
  for (const name of ['passwords.json', 'nats.conf']) {
    assert.equal((await stat(path.join(directory, name))).mode & 0o777, 0o600, name);
  }
});

for (const [host, threads] of [
  ['127.0.0.1', '3'],
  ['0.0.0.0', undefined],
] as const) {
  it(`a message broker listening on ${host} is allowed ${threads ?? 'all'} CPU cores on a nine-core machine`, async (context) => {
    mockMachine(context, { processors: 9 });
    const { start, started } = await played(context, { host });
    await start();
    assert.equal(started[0]?.env.GOMAXPROCS, threads);
  });
}

it('the broker keeps a GOMAXPROCS value that the user has set', () => {
  assert.equal(withFewThreads({ GOMAXPROCS: '77' }).GOMAXPROCS, '77');
});

const shell = (script: string) =>
  startChild({ name: 'nats-server', command: '/bin/sh', args: ['-c', script], env: {} });

it("the error for a message broker that exits at startup quotes the broker's stderr", async (context) => {
  const { start } = await played(context, { start: () => shell('echo starting >&2; echo port taken >&2; exit 3') });
  await assert.rejects(start(), {
    code: 'BrokerLost',
    message: 'nats-server exited with code 3: starting / port taken',
  });
});

it('a broker that reports no port within 15 seconds is stopped', async (context) => {
  const child = shell('read -r _');
  context.after(() => child.stop(0));
  const { start } = await played(context, { start: () => child });
  let readings = 0;
  context.mock.method(performance, 'now', () => 10_000 * readings++);
  await assert.rejects(start(), { code: 'BrokerLost', message: /^nats-server .*port within 15 s/ });
  assert.notEqual(child.exit, null);
});

it('starting a broker fails with SetupMissing if nats-server is not installed', () =>
  assert.rejects(startBroker({ ...options(), env: { THAW_CACHE: folder } }), { code: 'SetupMissing' }));

it('a restarted message broker resets its config file to owner-only permissions', async (context) => {
  const { start, directory } = await played(context, {});
  const { urls } = await start();
  assert.match(urls.trainer, /:[\w-]{32}@/, 'a password has 24 bytes');
  await chmod(path.join(directory, 'nats.conf'), 0o644);
  assert.deepEqual((await start()).urls, urls);
  assert.equal((await stat(path.join(directory, 'nats.conf'))).mode & 0o777, 0o600);
  assert.deepEqual((await readdir(directory)).sort(), ['nats.conf', 'passwords.json']);
});
