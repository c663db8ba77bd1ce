import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { type SendRequest, stallMilliseconds, streamRange } from './stream-range.ts';

const partial = (body: string, range: string, headers = {}): Response =>
  new Response(body, { status: 206, headers: { 'content-range': `bytes ${range}`, ...headers } });
const read = (send: SendRequest): Promise<string> => text(streamRange(send, { offset: 2, bytes: 3 }));

test('a range request falls back to the whole file if the server ignores ranges or compresses the file', async () => {
  const whole = async () => new Response('0123456789');
  const compressed = partial('???', '2-4/7', { 'content-encoding': 'gzip' });
  assert.equal(await read(whole), '234');
  assert.equal(await read(async ({ range }) => (range ? compressed : whole())), '234');
});

test('a range response that lacks the first or last requested bytes is an error', async () => {
  await assert.rejects(
    read(async () => partial('34', '3-4/10')),
    /byte 3; expected byte 2/,
  );
  await assert.rejects(
    read(async () => partial('23', '2-3/10')),
    /byte 4; expected 5/,
  );
  assert.equal(await read(async () => partial('23', '2-3/4')), '23');
});

test('a download times out only if the server sends no data, not because of a long transfer or a slow consumer', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const server = writable.getWriter();
  const send: SendRequest = async (_, signal) => {
    signal.addEventListener('abort', () => server.abort(signal.reason));
    return new Response(readable);
  };
  const chunks = streamRange(send, { offset: 0 });
  for (let i = 0; i < 5; i++) {
    const next = chunks.next();
    await turn();
    context.mock.timers.tick(stallMilliseconds - 1);
    await server.write(Uint8Array.of(i));
    assert.deepEqual((await next).value, Uint8Array.of(i));
    context.mock.timers.tick(2 * stallMilliseconds);
  }
  const next = chunks.next();
  await turn();
  context.mock.timers.tick(stallMilliseconds);
  await assert.rejects(next, /stalled/);
});
