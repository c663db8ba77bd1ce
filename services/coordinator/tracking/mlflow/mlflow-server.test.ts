import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { mlflowServer } from './mlflow-server.ts';
import { MlflowRefusal } from './mlflow-store.ts';

let folder = '';
let address = '';
const asked: { readonly what: string; readonly as: string | undefined }[] = [];
const bodies: string[] = [];
const answers: (readonly [status: number, body?: object])[] = [];
const server = createServer(async (request: IncomingMessage, response) => {
  bodies.push(await text(request));
  asked.push({ what: `${request.method} ${request.url}`, as: request.headers.authorization });
  const [status, body] = answers.shift() ?? [200, {}];
  response.writeHead(status).end(JSON.stringify(body));
});

before(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-mlflow-'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
});
after(async () => {
  server.close();
  await rm(folder, { recursive: true, force: true });
});

test('the MLflow client creates a missing experiment', async () => {
  answers.push([404, { error_code: 'RESOURCE_DOES_NOT_EXIST' }], [200, { experiment_id: '5' }]);
  const store = await mlflowServer({ trackingUri: `http://${address}/base/`, credentialsFile: '' });
  assert.equal(await store.experimentOf('my pets'), '5');
  assert.deepEqual(
    asked.splice(0).map(({ what }) => what),
    [
      'GET /base/api/2.0/mlflow/experiments/get-by-name?experiment_name=my+pets',
      'POST /base/api/2.0/mlflow/experiments/create',
    ],
  );
});

test('MLflow credentials take precedence in the official order: user and password, token, URL', async () => {
  const credentialsFile = path.join(folder, 'credentials');
  const basic = (pair: string): string => `Basic ${Buffer.from(pair).toString('base64')}`;
  const shown = async (env: object, uri = `http://${address}`): Promise<string | undefined> => {
    const store = await mlflowServer({ trackingUri: uri, credentialsFile, ...env });
    await store.logBatch('a', {});
    return asked.splice(0)[0]?.as;
  };
  assert.equal(await shown({}), undefined);
  assert.equal(await shown({}, `http://ann:p%40ss@${address}`), basic('ann:p@ss'));
  assert.equal(await shown({ token: 'T' }), 'Bearer T');
  assert.equal(await shown({ token: 'T', username: 'ann', password: 'word' }), basic('ann:word'));
  assert.equal(await shown({ token: 'T', username: 'ann' }), 'Bearer T');
  assert.equal(await shown({ token: 'T', password: 'word' }, `http://ann:pass@${address}`), 'Bearer T');
  await writeFile(
    credentialsFile,
    '[mlflow]\nMLFLOW_TRACKING_USERNAME = bob\nmlflow_tracking_password = de[ep=er\n[other]\nmlflow_tracking_password = x\n',
  );
  assert.equal(await shown({ token: 'T' }), basic('bob:de[ep=er'));
  assert.equal(await shown({ username: 'ann', password: 'word' }), basic('ann:word'));
});

test('the MLflow client distinguishes permanent from transient errors', async () => {
  const store = await mlflowServer({ trackingUri: `http://${address}`, credentialsFile: '' });
  answers.push([400, { message: 'Invalid value' }], [503, { message: 'busy' }]);
  await assert.rejects(store.logBatch('a', {}), (thrown: unknown) => {
    return thrown instanceof MlflowRefusal && thrown.message === 'HTTP status 400: Invalid value';
  });
  await assert.rejects(store.logBatch('a', {}), (thrown: unknown) => !(thrown instanceof MlflowRefusal));
});

test('the MLflow client treats HTTP 413 and 422 as permanent errors, but 401 and 403 as transient', async () => {
  const store = await mlflowServer({ trackingUri: `http://${address}`, credentialsFile: '' });
  answers.push([200]);
  await store.logBatch('a', {});
  for (const [status, isRefused] of [
    [413, true],
    [422, true],
    [401, false],
    [403, false],
  ] as const) {
    answers.push([status, { message: 'x'.repeat(301) }]);
    const thrown = await store.logBatch('a', {}).catch((error: Error) => error);
    assert.deepEqual(
      [thrown instanceof MlflowRefusal, thrown?.message],
      [isRefused, `HTTP status ${status}: ${'x'.repeat(300)}`],
    );
  }
});

test('the MLflow client finds an experiment that another client created concurrently', async () => {
  const store = await mlflowServer({ trackingUri: `http://${address}`, credentialsFile: '' });
  const found = (id: string) => [200, { experiment: { experiment_id: id } }] as const;
  answers.push(found('3'), [404, {}], [400, { error_code: 'RESOURCE_ALREADY_EXISTS' }], found('4'), [503, { at: 1 }]);
  assert.deepEqual([await store.experimentOf('pets'), await store.experimentOf('pets')], ['3', '4']);
  await assert.rejects(store.experimentOf('pets'), { message: 'HTTP status 503: {"at":1}' });
});

test('the MLflow client sends the expected REST requests to create, log to and finish a run', async () => {
  const store = await mlflowServer({ trackingUri: `http://${address}`, credentialsFile: '' });
  answers.push([200, { run: { info: { run_id: 'r' } } }]);
  assert.equal(await store.createRun({ experimentId: '5', name: 'digits', user: 'ann', startTime: 10 }), 'r');
  const tags = [{ key: 'a', value: 'b' }];
  await store.logBatch('r', { tags });
  await store.updateRun('r', 'RUNNING', null);
  await store.updateRun('r', 'FINISHED', 20);
  assert.deepEqual(
    asked
      .splice(0)
      .slice(-4)
      .map(({ what }) => what),
    ['create', 'log-batch', 'update', 'update'].map((location) => `POST /api/2.0/mlflow/runs/${location}`),
  );
  assert.deepEqual(
    bodies.slice(-4).map((body) => JSON.parse(body)),
    [
      { experiment_id: '5', run_name: 'digits', user_id: 'ann', start_time: 10 },
      { run_id: 'r', tags },
      { run_id: 'r', status: 'RUNNING' },
      { run_id: 'r', status: 'FINISHED', end_time: 20 },
    ],
  );
});

test("the MLflow client uploads artifacts through the tracking server's proxy, and to no other store", async () => {
  const store = await mlflowServer({ trackingUri: `http://${address}`, credentialsFile: '', token: 'T' });
  const storedAt = (uri: string) => answers.push([200, { run: { info: { artifact_uri: uri } } }]);
  const artifacts = [{ name: 'model-card.md', text: '# pets' }];
  storedAt('mlflow-artifacts:/5/r/artifacts');
  await store.logArtifacts('r', artifacts);
  assert.deepEqual(
    [asked.at(-1), bodies.at(-1)],
    [{ what: 'PUT /api/2.0/mlflow-artifacts/artifacts/5/r/artifacts/model-card.md', as: 'Bearer T' }, '# pets'],
  );
  storedAt('/var/mlruns/5/r/artifacts');
  await assert.rejects(store.logArtifacts('r', artifacts), MlflowRefusal);
  assert.equal(asked.at(-1)?.what, 'GET /api/2.0/mlflow/runs/get?run_id=r');
});
