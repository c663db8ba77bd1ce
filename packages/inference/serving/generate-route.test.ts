import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { request as send } from 'node:http';
import { after, before, test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TextRequest } from '../process/messages.ts';
import { generateRoute } from './generate-route.ts';
import type { GenerationQueue } from './generation-queue.ts';
import { type ModelServer, startModelServer } from './model-server.ts';

/** A model that says each word again, and breaks off at "break". */
const asked: TextRequest[] = [];
const echo: GenerationQueue = {
  async write(request, { onText }) {
    asked.push(request);
    const words = String(request.text).split(' ');
    for (const word of words) {
      if (word === 'break') throw new ThawError('OutOfMemory', 'the process was ended');
      onText(word);
    }
    return { text: words.join(''), tokens: words.length, givenTokens: 0, sparedTokens: 0, isEnded: true, seconds: 0.5 };
  },
  waiting: () => 0,
  unhealthy: () => null,
  close: async () => undefined,
};

let server: ModelServer;
before(async () => {
  const result = { name: 'licences', task: 'languageModeling' } as const;
  server = await startModelServer({ result, route: generateRoute(echo), listen: '127.0.0.1:0' });
});
after(() => server.close());

const asForm = { 'content-type': 'application/x-www-form-urlencoded' };

const post = async (
  body: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<readonly [number, string]> => {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const response = await fetch(`http://${server.address}/generate`, { method: 'POST', body: text, headers });
  return [response.status, await response.text()];
};

test('/generate uses the same default sampling options as thaw generate', async () => {
  const [status, text] = await post({ text: 'a b' });
  assert.deepEqual(
    [status, JSON.parse(text)],
    [200, { prompt: 'a b', text: 'ab', tokens: 2, ended: true, seconds: 0.5 }],
  );
  assert.deepEqual(asked.at(-1), { text: 'a b', tokens: 100, temperature: 0.8, topP: 0.95, seed: 1 });
});

test('/generate accepts a plain-text body or a form', async () => {
  await post('a b');
  assert.deepEqual([asked.at(-1)?.text, asked.at(-1)?.tokens], ['a b', 100]);
  await post('text=a+b&tokens=5', asForm);
  assert.deepEqual([asked.at(-1)?.text, asked.at(-1)?.tokens], ['a b', 5]);
});

test('/generate responds with server-sent events if the client asks for streaming', async () => {
  const end = 'data: {"tokens":2,"ended":true,"seconds":0.5}\n\n';
  const events = `data: {"text":"a"}\n\ndata: {"text":"b"}\n\n${end}`;
  assert.deepEqual(await post({ text: 'a b', stream: true }), [200, events]);
  assert.deepEqual(await post({ text: 'a b' }, { accept: 'text/event-stream' }), [200, events]);
  assert.deepEqual(await post('text=a+b&stream=true', asForm), [200, events]);
  assert.match((await post('text=a+b&stream=false', { ...asForm, accept: 'text/event-stream' }))[1], /^\{"prompt"/);
  const [, broken] = await post({ text: 'a break', stream: true });
  assert.match(broken, /"text":"a"}\n\ndata: {"error":"the process was ended","code":"OutOfMemory"}\n\n$/);
});

test('/generate explains why a request is invalid', async () => {
  const refused = async (body: unknown): Promise<string> => (await post(body)).join(' ');
  assert.match(await refused('{'), /^400 .*invalid JSON.*expected JSON: /);
  assert.match(await refused({}), /^400 .*"text: /);
  assert.match(await refused({ text: 'a', tokens: 0 }), /^400 .*"tokens: /);
  assert.match(await refused({ text: 'a', topp: 1 }), /^400 .*topp/);
  assert.match(await refused([]), /^400 .*"the request: /);
  assert.match(await refused(''), /^400 .*"found an empty body; expected JSON: /);
  assert.match(await refused('%PDF'), /^400 .*"found a PDF; expected JSON: /);
  assert.match(await refused({ text: 'a'.repeat(2 ** 20) }), /^413 .*1 MB.*context/);
});

test('/generate accepts each option within its limits and rejects it outside them', async () => {
  for (const options of [
    { tokens: 1, temperature: 0, topP: 0.01, seed: 0 },
    { tokens: 4096, temperature: 100, topP: 1, seed: 999_999_999 },
  ]) {
    await post({ text: 'a', ...options });
    assert.deepEqual(asked.at(-1), { text: 'a', ...options });
  }
  const beyond = { tokens: [1.5, 4097], temperature: [-0.1, 101], topP: [0, 1.1], seed: [-1, 1e9] };
  for (const [name, values] of Object.entries(beyond)) {
    for (const value of values) assert.match((await post({ text: 'a', [name]: value }))[1], new RegExp(`"${name}: `));
  }
});

test('/generate returns 503 when the queue is full, and cancels generation if the client disconnects', {
  timeout: 60_000,
}, async (t) => {
  const model = new EventEmitter();
  let waiting = 0;
  const slow: GenerationQueue = {
    ...echo,
    async write(request, listener) {
      model.emit('asked', listener.signal);
      await once(listener.signal, 'abort');
      return echo.write(request, listener);
    },
    waiting: () => waiting,
  };
  const result = { name: 'licences', task: 'languageModeling' } as const;
  const own = await startModelServer({ result, route: generateRoute(slow), listen: '127.0.0.1:0' });
  t.after(() => own.close());
  const url = `http://${own.address}/generate`;
  const leaving = send(url, { method: 'POST' }).on('error', () => undefined);
  leaving.end('a');
  const [signal] = await once(model, 'asked');
  waiting = 64;
  assert.equal((await fetch(url, { method: 'POST', body: '' })).status, 503);
  assert.equal(signal.aborted, false);
  leaving.destroy();
  await once(signal, 'abort');
});

test('an event stream sends its headers before the first token and disables proxy buffering', {
  timeout: 60_000,
}, async (t) => {
  const client = new EventEmitter();
  const waiting: GenerationQueue = {
    ...echo,
    write: (...given) => once(client, 'heard').then(() => echo.write(...given)),
  };
  const result = { name: 'licences', task: 'languageModeling' } as const;
  const own = await startModelServer({ result, route: generateRoute(waiting), listen: '127.0.0.1:0' });
  t.after(() => own.close());
  const response = await fetch(`http://${own.address}/generate`, {
    method: 'POST',
    body: '{"text":"a","stream":true}',
  });
  client.emit('heard');
  await response.text();
  assert.deepEqual(
    ['content-type', 'cache-control', 'x-accel-buffering'].map((name) => response.headers.get(name)),
    ['text/event-stream', 'no-store', 'no'],
  );
});
