import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type Endpoint, type ModelServer, startModelServer } from './model-server.ts';
import { predictRoute } from './predict-route.ts';
import type { PredictionQueue, ServedPrediction } from './prediction-queue.ts';
import { type SentSample, samplesMax } from './request-samples.ts';

/** A model that reports how long a sample is, and cannot read one that begins with "x". */
const lengths: PredictionQueue = {
  async submit(samples) {
    if (samples.some(({ name }) => name === 'huge.png')) throw new ThawError('OutOfMemory', 'the process was ended');
    return samples.map((one): ServedPrediction => {
      const { bytes } = 'bytes' in one ? one : assert.fail();
      return bytes[0] === 120 ? { error: 'cannot be decoded' } : { length: bytes.length };
    });
  },
  waiting: () => 0,
  unhealthy: () => null,
  close: async () => undefined,
};

const start = (task: TaskName, queue = lengths, origins: readonly string[] = []): Promise<ModelServer> =>
  startModelServer({
    origins,
    result: { name: '<b>', task },
    route: predictRoute({ task, queue, bodyBytesMax: 1000 }),
    listen: '127.0.0.1:0',
  });

let server: ModelServer;
let url = '';
before(async () => {
  server = await start('imageClassification');
  url = `http://${server.address}`;
});
after(() => server.close());

const post = async (body: string | FormData, type?: string, at = url): Promise<readonly [number, unknown]> => {
  const headers = type === undefined ? {} : { headers: { 'content-type': type } };
  const response = await fetch(`${at}/predict`, { method: 'POST', body, ...headers });
  return [response.status, await response.json()];
};

const form = (...files: readonly (readonly [name: string, text: string])[]): FormData => {
  const data = new FormData();
  for (const [name, text] of files) data.append('file', new Blob([text]), name);
  return data;
};

test('/predict accepts one raw file, or several files in a form', async () => {
  assert.deepEqual(await post('abc', 'image/png'), [200, { length: 3 }]);
  assert.deepEqual(await post('xyz', 'image/png'), [422, { error: 'cannot be decoded' }]);
  assert.deepEqual(await post(form(['a.png', 'ab'], ['b.png', 'x'])), [
    200,
    [{ length: 2 }, { error: 'cannot be decoded' }],
  ]);
});

test('the model server returns 4xx for invalid requests and 500 for model failures, with a message', async () => {
  const refused = async (body: string | FormData, type?: string): Promise<string> => {
    const [status, { error }] = (await post(body, type)) as [number, { error: string }];
    return `${status} ${error}`;
  };
  assert.match(await refused('', 'image/png'), /^400 .*empty body; .*image/);
  assert.match(await refused('{', 'application/json'), /^400 .*invalid JSON/);
  assert.match(await refused('{"text":"a"}', 'application/json'), /^400 .*unexpected JSON/);
  assert.match(await refused(form()), /^400 found (no file|a form)/);
  const many = Array.from({ length: samplesMax + 1 }, () => '').join('{"text":""},');
  assert.match(await refused(many, 'image/png'), /^413 .* MB; raise the limit/);
  assert.match(await refused(form(['huge.png', 'a'])), /^500 the process was ended/);
  const read = await fetch(`${url}/predict`);
  assert.match(`${read.status} ${await read.text()}`, /^405 .*expected POST .*image/);
  assert.equal((await fetch(`${url}/other`)).status, 404);
});

test('/predict reads the confidence threshold from ?score= and rejects values outside 0 to 1', async (t) => {
  const scores: PredictionQueue = {
    ...lengths,
    submit: async (samples) => samples.map(({ score = 'usual' }) => ({ score })),
  };
  const objects = await start('objectDetection', scores);
  t.after(() => objects.close());
  const asked = async (query: string, { address } = objects): Promise<string> => {
    const response = await fetch(`http://${address}/predict${query}`, { method: 'POST', body: 'abc' });
    const { score, error } = (await response.json()) as Record<string, unknown>;
    return `${response.status} ${score ?? error}`;
  };
  assert.deepEqual(
    [await asked(''), await asked('?score=0'), await asked('?score=.25')],
    ['200 usual', '200 0', '200 0.25'],
  );
  assert.equal(await asked('?score=25'), '400 ?score: found "25"; expected a number from 0 to 1');
  assert.match(await asked('?score=25', server), /^200 /, 'a classifier has no use for it');
});

test('/predict accepts texts and questions as JSON', async (t) => {
  const heard: SentSample[] = [];
  const listening: PredictionQueue = {
    ...lengths,
    submit: (samples) => {
      heard.push(...samples.filter((one) => 'bytes' in one));
      return lengths.submit(samples);
    },
  };
  const [texts, questions] = await Promise.all([
    start('textClassification', listening),
    start('questionAnswering', listening),
  ]);
  t.after(() => Promise.all([texts.close(), questions.close()]));
  const json = 'application/json';
  assert.deepEqual(await post('[{"text":"é"},{"text":""}]', json, `http://${texts.address}`), [
    200,
    [{ length: 2 }, { length: 0 }],
  ]);
  await post('{"question":"Who\\n?","context":"He."}', json, `http://${questions.address}`);
  assert.equal(Buffer.from(heard.at(-1)?.bytes ?? []).toString(), 'Who ?\nHe.');
  const [status] = await post('He.', 'text/plain', `http://${questions.address}`);
  assert.equal(status, 400);
  // curl says this of everything that it sends with -d.
  const form = 'application/x-www-form-urlencoded';
  const heardAs = async (body: string, { address }: ModelServer): Promise<string> => {
    await post(body, form, `http://${address}`);
    return Buffer.from(heard.at(-1)?.bytes ?? []).toString();
  };
  assert.equal(await heardAs('{"text":"é"}', texts), 'é');
  assert.equal(await heardAs('{"question":"Where?","context":"Here."}', questions), 'Where?\nHere.');
  assert.equal(await heardAs('{sic} is a text', texts), '{sic} is a text');
});

test('the model server returns 403 for an unknown Host header, and escapes HTML in the model name', async () => {
  const { hostname, port } = new URL(url);
  const status = await new Promise((resolve) => {
    request({ hostname, port, headers: { host: 'example.com' } }, ({ statusCode }) => resolve(statusCode)).end();
  });
  assert.equal(status, 403);
  const page = await (await fetch(url)).text();
  assert.match(page, /<h1>&lt;b&gt;<\/h1>/);
});

test('the model server sends CORS headers only to allowed origins, including for preflight requests', async (t) => {
  const named = await start('imageClassification', lengths, ['https://shop.example']);
  t.after(() => named.close());
  const asked = async (method: string, origin: string, at = named.address): Promise<readonly unknown[]> => {
    const wanted = { 'access-control-request-method': 'POST', 'access-control-request-headers': 'content-type' };
    const headers = { origin, ...(method === 'OPTIONS' && wanted) };
    const body = method === 'POST' ? 'x' : null;
    const response = await fetch(`http://${at}/predict`, { method, headers, body });
    const said = ['origin', 'headers'].map((name) => response.headers.get(`access-control-allow-${name}`));
    return [response.status, ...said, /--allow-origin [^`]+/.exec(await response.text())?.[0]];
  };
  const ours = 'https://shop.example';
  assert.deepEqual(await asked('OPTIONS', ours), [204, ours, 'content-type', undefined]);
  assert.deepEqual(await asked('POST', ours), [422, ours, null, undefined]);
  const other = 'https://other.example';
  assert.deepEqual(await asked('OPTIONS', other), [403, null, null, `--allow-origin ${other}`]);
  assert.deepEqual(await asked('POST', other), [422, null, null, undefined]);
  const [status, allowed] = await asked('OPTIONS', ours, server.address);
  assert.deepEqual([status, allowed], [403, null]);
});

test('the model server accepts a CORS preflight request from any origin if "*" is an allowed origin', async (t) => {
  const open = await start('imageClassification', lengths, ['*']);
  t.after(() => open.close());
  const options = async (headers: Record<string, string>) => {
    const response = await fetch(`http://${open.address}/predict`, { method: 'OPTIONS', headers });
    await response.text();
    const said = [...response.headers].filter(([name]) => /^(access-control|vary)/.test(name));
    return { status: response.status, ...Object.fromEntries(said) };
  };
  const [origin, method] = ['https://shop.example', { 'access-control-request-method': 'POST' }];
  assert.deepEqual(await options({ origin, ...method }), {
    status: 204,
    vary: 'Origin',
    'access-control-allow-origin': origin,
    'access-control-expose-headers': 'Retry-After',
    'access-control-allow-methods': 'GET,POST',
    'access-control-max-age': '600',
  });
});

test('/predict answers while 50 uploads are stalled', async (t) => {
  const stalled = Array.from({ length: 50 }, () => request(`${url}/predict`, { method: 'POST' }).on('error', () => 0));
  t.after(() => stalled.map((upload) => upload.destroy()));
  await Promise.all(stalled.map((upload) => new Promise((resolve) => upload.write('a'.repeat(900), resolve))));
  // A refusal shows that the budget is full.
  await Promise.any(stalled.map((upload) => once(upload, 'response')));
  assert.deepEqual(await post('abc', 'image/png'), [200, { length: 3 }]);
});

test('with a token file, other machines need the token, except for /healthz and /metrics', async (t) => {
  const [task, tokenFile] = ['imageClassification', path.join(await temporaryFolder(t), 'token')] as const;
  const route = predictRoute({ task, queue: lengths, bodyBytesMax: 9 });
  const own = await startModelServer({ result: { name: 'a', task }, route, listen: '0.0.0.0:0', tokenFile });
  t.after(() => own.close());
  const statusOf = async (localAddress: string, at: string, headers = {}): Promise<number> => {
    const method = at === '/predict' ? 'POST' : 'GET';
    const sent = request(`http://${own.address}${at}`, { localAddress, method, headers, agent: false });
    return (await once(sent.end(method === 'POST' ? 'a' : ''), 'response'))[0].resume().statusCode;
  };
  const [forwarded, other] = ['127.0.0.1', '127.0.0.6'];
  const all = (from: string, headers = {}) =>
    Promise.all(['/predict', '/', '/healthz', '/metrics'].map((at) => statusOf(from, at, headers)));
  assert.deepEqual(await all(other, { authorization: 'Bearer ' }), [401, 401, 200, 200]);
  assert.deepEqual(await all(forwarded), [200, 200, 200, 200]);
  assert.equal(await statusOf(forwarded, '/predict', { host: 'rebound.example' }), 403);
  await writeFile(tokenFile, 'sesame\n');
  assert.deepEqual(await all(other, { authorization: 'Bearer sesam' }), [401, 401, 200, 200]);
  assert.deepEqual(await all(other, { authorization: 'Bearer sesame', host: 'a-serve' }), [200, 200, 200, 200]);
});

test('404 and 405 responses list the available endpoints and methods', async (t) => {
  const task = 'imageClassification';
  const answer = { status: 200, body: [] };
  const labels: Endpoint = { path: '/labels', serve: async () => answer };
  const route = { ...predictRoute({ task, queue: lengths, bodyBytesMax: 9 }), wanted: 'a picture', others: [labels] };
  const own = await startModelServer({ result: { name: 'a', task }, route, listen: '127.0.0.1:0' });
  t.after(() => own.close());
  const nothing = '{"error":"not found; the endpoints are POST /predict, /labels, /, /healthz and /metrics"}\n';
  for (const [method, path, ...expected] of [
    ['GET', '/labels', 200, null, '[]\n'],
    ['HEAD', '/healthz', 200, null, ''],
    ['GET', '/predict', 405, 'POST', '{"error":"found GET; expected POST with a picture"}\n'],
    ['POST', '/labels', 405, 'GET, HEAD', '{"error":"found POST; expected GET"}\n'],
    ['POST', '/', 404, null, nothing],
    ['POST', '/healthz', 404, null, nothing],
    ['POST', '/metrics', 404, null, nothing],
  ] as const) {
    const response = await fetch(`http://${own.address}${path}`, { method });
    assert.deepEqual([response.status, response.headers.get('allow'), await response.text()], expected);
  }
  assert.doesNotMatch(await (await fetch(`http://${own.address}/metrics`)).text(), /thaw_serve_request_seconds_count/);
});

test('the demo page is served with no-store, nosniff and Content-Security-Policy headers', async () => {
  const response = await fetch(url);
  await response.text();
  const names = ['content-type', 'cache-control', 'x-content-type-options', 'referrer-policy'];
  assert.deepEqual(
    names.map((name) => response.headers.get(name)),
    ['text/html; charset=UTF-8', 'no-store', 'nosniff', 'no-referrer'],
  );
  assert.match(response.headers.get('content-security-policy') ?? '', /^default-src 'none'; .*connect-src 'self'$/);
});

test('/predict returns 503 with Retry-After when the queue is full', async (t) => {
  let waiting = 1023;
  const busy = await start('imageClassification', { ...lengths, waiting: () => waiting });
  t.after(() => busy.close());
  assert.deepEqual(await post('a', 'image/png', `http://${busy.address}`), [200, { length: 1 }]);
  waiting = 1024;
  const response = await fetch(`http://${busy.address}/predict`, { method: 'POST', body: 'a' });
  assert.deepEqual([response.status, response.headers.get('retry-after')], [503, '1']);
});

test("/healthz reports the queue's health, and /metrics counts POST requests by status", async (t) => {
  let reason: string | null = null;
  const own = await start('imageClassification', { ...lengths, unhealthy: () => reason, waiting: () => 3 });
  t.after(() => own.close());
  const get = async (path: string) => {
    const response = await fetch(`http://${own.address}${path}`);
    return `${response.status} ${await response.text()}`;
  };
  assert.equal(await get('/healthz?probe'), '200 ok\n');
  reason = 'no memory';
  assert.equal(await get('/healthz'), '503 no memory\n');
  await post(form(['a.png', 'a'], ['b.png', 'b']), undefined, `http://${own.address}`);
  await post('', 'image/png', `http://${own.address}`);
  const lines = (await get('/metrics')).split('\n');
  for (const line of [
    'waiting_samples 3',
    'samples_total 2',
    'request_seconds_count{status="200"} 1',
    'request_seconds_count{status="400"} 1',
  ]) {
    assert.ok(lines.includes(`thaw_serve_${line}`), line);
  }
});

test('hot-swapping a model lets the old model finish its in-flight requests before closing', async () => {
  const happened: string[] = [];
  const gate = new EventEmitter();
  const named = (name: string, wait = async (): Promise<unknown> => null): PredictionQueue => ({
    ...lengths,
    submit: () => wait().then(() => [{ name }]),
    close: async () => void happened.push(`${name} is closed`),
  });
  const task = 'imageClassification';
  const replace = (name: string) =>
    own.replace({ result: { name, task }, route: predictRoute({ task, queue: named(name), bodyBytesMax: 9 }) });
  const own = await start(
    task,
    named('old', () => Promise.all([once(gate, 'answer'), gate.emit('asked')])),
  );
  const submit = async () => happened.push(JSON.stringify((await post('a', 'image/png', `http://${own.address}`))[1]));
  const early = submit();
  await once(gate, 'asked');
  const replaced = replace('new');
  await submit();
  const before = happened.splice(0);
  gate.emit('answer');
  await Promise.all([early, replaced]);
  await own.close();
  await replace('late');
  assert.deepEqual(before, ['{"name":"new"}']);
  assert.deepEqual(happened.sort(), ['late is closed', 'new is closed', 'old is closed', '{"name":"old"}']);
});
