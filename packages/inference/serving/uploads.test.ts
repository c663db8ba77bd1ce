import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { createBodies } from './uploads.ts';

/** A request that has sent this many bytes so far. */
function upload(bytes: number, headers = {}): PassThrough & never {
  const stream = Object.assign(new PassThrough(), { headers });
  stream.write(Buffer.alloc(bytes, 7));
  return stream as never;
}

const request = (bytes: number, headers = {}): never => (upload(bytes, headers) as PassThrough).end() as never;
const lengthOf = async (body: Uint8Array): Promise<number> => body.length;

test('a body is refused with 413 if its actual or declared length exceeds the limit', async () => {
  const megabyte = 2 ** 20;
  const { read } = createBodies(megabyte, 'send less');
  assert.equal(await read(request(megabyte), lengthOf), megabyte);
  for (const large of [request(megabyte + 1), upload(1, { 'content-length': `${megabyte + 1}` })]) {
    await assert.rejects(read(large, lengthOf), { status: 413, message: /more than 1 MB; send less/ });
    assert.equal((large as PassThrough).readableFlowing, true);
  }
});

test('the server is busy while it works on eight bodies of the maximum size', async () => {
  const { read } = createBodies(10, '');
  let release = (): void => undefined;
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  const working = Array.from({ length: 8 }, () => read(request(10), () => held));
  await turn();
  await assert.rejects(read(request(1), lengthOf), { status: 503 });
  release();
  await Promise.all(working);
  assert.equal(await read(request(10), lengthOf), 10);
});

test('a stalled upload gives way to a new request, and is refused after 30 seconds of silence', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  let now = 0;
  context.mock.method(performance, 'now', () => now);
  const { read } = createBodies(10, '');
  const stalled = Array.from({ length: 16 }, () => read(upload(5), lengthOf).catch(({ status }) => status));
  await turn();
  now = 1000;
  assert.equal(await read(request(10), lengthOf), 10);
  context.mock.timers.tick(30_000);
  assert.deepEqual((await Promise.all(stalled)).sort(), [...Array(14).fill(408), 503, 503]);
  const full = Array.from({ length: 8 }, () => read(request(10), lengthOf));
  assert.deepEqual(await Promise.all(full), Array(8).fill(10));
});

test('an upload that breaks off frees its memory', async () => {
  const { read } = createBodies(10, '');
  for (let attempt = 0; attempt < 9; attempt++) {
    const broken: PassThrough = upload(10);
    const reading = read(broken as never, lengthOf);
    await turn();
    broken.destroy(new Error('aborted'));
    await assert.rejects(reading, { status: 400 });
  }
});

test('a compressed body is refused', async () => {
  const { read } = createBodies(10, '');
  assert.equal(await read(request(1, { 'content-encoding': 'Identity' }), lengthOf), 1);
  await assert.rejects(read(request(1, { 'content-encoding': 'gzip' }), lengthOf), { code: 'DataInvalid' });
});
