import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import os from 'node:os';
import { test } from 'node:test';
import { withoutPauses } from '@thaw/cli/testing/scripted-processes.ts';
import { foreignHost } from '../http/local-host.ts';
import { listenAddress, listenOn } from './http-listen.ts';
import { listenWithRetries } from './listen-with-retries.ts';
import { mlflowEnvironment, withoutMlflow } from './mlflow-environment.ts';

test('the listen address defaults to a free port on the loopback interface', () => {
  assert.equal(listenAddress('THAW_METRICS', undefined, ':9464'), '127.0.0.1:0');
  assert.equal(listenAddress('THAW_METRICS', '', ':9464'), '127.0.0.1:0');
});

test('a listen address must be host:port or [IPv6]:port, with a port of at most 65535', () => {
  for (const good of ['localhost:65535', '[::1]:0', '10.0.0.1:80']) assert.equal(listenAddress('A', good, ''), good);
  for (const bad of ['localhost', 'localhost:65536', '::1:80', 'http://a:80', 'a b:80', 'a:']) {
    assert.throws(() => listenAddress('A', bad, 'localhost:1'), {
      code: 'SettingInvalid',
      message: `A: found "${bad}"; expected host:port, such as localhost:1, port 0 to 65535`,
    });
  }
});

test('listening on port 0 returns the port that the OS assigned', async (t) => {
  const server = createServer();
  t.after(() => server.close());
  const port = await listenOn(server, '127.0.0.1:0', 'metrics');
  assert.equal((server.address() as { port: number }).port, port);
});

test('binding a server retries for five seconds if the port is busy, and fails at once on other errors', async (t) => {
  const pauses = withoutPauses(t);
  const [first, second] = [createServer(), createServer()];
  t.after(() => first.close());
  const listen = `127.0.0.1:${await listenOn(first, '127.0.0.1:0', 'metrics')}`;
  const listeners = second.listenerCount('listening');
  await assert.rejects(listenOn(second, listen, 'the page'), {
    code: 'SettingInvalid',
    message: new RegExp(`^cannot serve the page on ${listen}: listen EADDRINUSE`),
  });
  await assert.rejects(
    listenWithRetries(() => Promise.reject(new Error('listen EACCES'))),
    /EACCES/,
  );
  assert.deepEqual(pauses, Array(19).fill(250));
  assert.deepEqual([first.listenerCount('error'), second.listenerCount('listening')], [0, listeners]);
});

test('a listening HTTP server does not prevent the process from exiting', async (t) => {
  const server = createServer();
  t.after(() => server.close());
  const unref = t.mock.method(server, 'unref');
  await listenOn(server, '127.0.0.1:0', 'metrics');
  assert.equal(unref.mock.callCount(), 1);
});

test('a server on the loopback interface accepts only requests whose Host header is a loopback name', () => {
  for (const own of ['localhost', 'localhost:80', '127.0.0.1:7003', '[::1]:7003'])
    assert.equal(foreignHost(own), null, own);
  for (const other of [undefined, '', 'example.org', '10.0.0.1:80', 'localhost.example.org']) {
    assert.match(foreignHost(other) ?? '', /expected localhost/, other);
  }
  assert.match(foreignHost('example.org:80') ?? '', /^found the host example\.org:80;/);
  assert.match(foreignHost(undefined) ?? '', /^found the host \(none\);/);
});

test('MLflow settings are read from the environment only if MLFLOW_TRACKING_URI is set', () => {
  const env = {
    MLFLOW_TRACKING_URI: ' http://tracking ',
    MLFLOW_EXPERIMENT_NAME: 'name',
    MLFLOW_EXPERIMENT_ID: '7',
    MLFLOW_RUN_ID: 'run',
    MLFLOW_TRACKING_USERNAME: 'ada',
    MLFLOW_TRACKING_PASSWORD: 'secret',
    MLFLOW_TRACKING_TOKEN: ' ',
    HOME: '/home/ada',
  };
  assert.deepEqual(mlflowEnvironment(env), {
    credentialsFile: `${os.homedir()}/.mlflow/credentials`,
    trackingUri: 'http://tracking',
    experimentName: 'name',
    experimentId: '7',
    runId: 'run',
    username: 'ada',
    password: 'secret',
    token: undefined,
  });
  assert.equal(mlflowEnvironment({ ...env, MLFLOW_TRACKING_URI: ' ' }), null);
  assert.deepEqual(withoutMlflow({ ...env, MY_MLFLOW_NOTE: 'a' }), { HOME: '/home/ada', MY_MLFLOW_NOTE: 'a' });
  assert.equal(mlflowEnvironment({ ...env, MLFLOW_TRACKING_TOKEN: 'mine' })?.token, 'mine');
});
