import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { processWorld } from './process-world.ts';

const started = { cwd: () => '/here', execArgv: ['--import', 'tsx'], argv: ['node', 'main.ts', 'run'] };

test("CLI commands receive the process's standard streams, arguments and environment settings", () => {
  const { own } = fakeProcess(started);
  const env = { THAW_COMMAND: './thaw', THAW_CACHE: '/cache', AWS_REGION: 'north', HF_TOKEN: 'hub' };
  const { notifyStarted: underWay, exitWith, stdin, stdout, stderr, ...values } = processWorld(own, env).world;
  assert.deepEqual(values, {
    env,
    cwd: '/here',
    command: './thaw',
    cacheDirectory: '/cache',
    argv: ['--import', 'tsx', 'main.ts', 'run'],
    s3: s3Environment(env),
    hub: hubEnvironment(env),
  });
  assert.ok(stdin === own.stdin && stdout === own.stdout && stderr === own.stderr);
});

test("the CLI's program name defaults to thaw", () => {
  const { own } = fakeProcess(started);
  Object.defineProperty(own, 'stdin', { get: () => assert.fail('stdin was opened') });
  assert.equal(processWorld(own, {}).world.command, 'thaw');
});

test("a command's non-zero exit status cannot be overwritten by a later status", () => {
  const { world, status } = processWorld(fakeProcess(started).own, {});
  const statuses = [0, 2, 1, 0].map((wanted) => {
    world.exitWith(wanted);
    return status();
  });
  assert.deepEqual(statuses, [0, 2, 2, 2]);
});

test('a detached run notifies its waiting parent process that it has started, then disconnects', async () => {
  for (const [connected, expected] of [
    [true, [['underWay'], ['disconnect']]],
    [false, []],
  ] as const) {
    const { own, note, happened } = fakeProcess({ ...started, connected, disconnect: () => note('disconnect') });
    const send = (message: string, sent: () => void): void => {
      note(message);
      sent();
    };
    processWorld(Object.assign(own, { send }), {}).world.notifyStarted();
    assert.deepEqual(await happened(), expected);
  }
});

test('the CLI exits with an error if its working directory has been deleted', async () => {
  const { own, happened } = fakeProcess({ ...started, cwd: () => assert.fail('ENOENT') });
  processWorld(own, {});
  const [printed, ...after] = await happened();
  assert.match(String(printed), /^stderr,error \[SourceNotFound\] .*working directory.*\n$/);
  assert.deepEqual(after, [['exit', 1]]);
});
