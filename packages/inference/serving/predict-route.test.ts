import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { TaskName } from '@thaw/common/task-names.ts';
import { spooledBytesMin } from './body-store.ts';
import { predictRoute } from './predict-route.ts';
import type { PredictionQueue } from './prediction-queue.ts';

const mp4Start = Buffer.from('\0\0\0\x18ftypisom', 'latin1');
const large = Buffer.concat([mp4Start, Buffer.alloc(2 * spooledBytesMin, 'an odd period')]);
const bodyBytesMax = 3 * spooledBytesMin;

/** A route with a temporary folder of its own. Its predictions tell where each sample was, and what it held. */
function aRoute(context: TestContext, task: TaskName = 'videoClassification') {
  const [former, folder] = [tmpdir(), mkdtempSync(path.join(tmpdir(), 'thaw-test-'))];
  process.env.TMPDIR = folder;
  context.after(() => {
    process.env.TMPDIR = former;
    rmSync(folder, { recursive: true, force: true });
  });
  const queue: PredictionQueue = {
    submit: async (samples) =>
      samples.map((one) => ({
        isFile: 'file' in one,
        bytes: 'file' in one ? readFileSync(one.file) : Buffer.from(one.bytes),
      })),
    waiting: () => 0,
    unhealthy: () => null,
    close: async () => undefined,
  };
  const { serve } = predictRoute({ queue, bodyBytesMax, task });
  const start = (body: Buffer, type = 'video/mp4') => {
    const request = Object.assign(new PassThrough(), { headers: { 'content-type': type } });
    for (let at = 0; at < body.length; at += 50_000) request.write(body.subarray(at, at + 50_000));
    return { request, reply: serve(request as never, new AbortController().signal) };
  };
  const send = (body: Buffer, type?: string) => {
    const { request, reply } = start(body, type);
    request.end();
    return reply;
  };
  return { folder, start, send };
}

const served = (isFile: boolean, bytes: Buffer) => ({ status: 200, body: { isFile, bytes }, samples: 1 });

test('a large video reaches the model as a file, which is deleted afterward', async (context) => {
  const { folder, send } = aRoute(context);
  for (const type of ['video/mp4', '', 'application/x-www-form-urlencoded'])
    assert.deepEqual(await send(large, type), served(true, large));
  assert.deepEqual(readdirSync(folder), []);
});

test('a small video and an unknown format stay in memory', async (context) => {
  const { send } = aRoute(context);
  for (const body of [large.subarray(0, spooledBytesMin - 1), large.subarray(mp4Start.length)])
    assert.deepEqual(await send(body), served(false, body));
});

test('an image model gets a large video in memory', async (context) => {
  assert.deepEqual(await aRoute(context, 'imageClassification').send(large), served(false, large));
});

test('a large video is refused if it is mislabeled or has lost its zero bytes', async (context) => {
  const { send } = aRoute(context);
  for (const type of ['application/json', 'multipart/form-data', 'text/plain; charset=runes'])
    await assert.rejects(send(large, type), { code: 'DataInvalid' });
  const stripped = Buffer.concat([Buffer.from('1a45dfa3', 'hex'), large.subarray(mp4Start.length)]);
  await assert.rejects(send(stripped, 'application/x-www-form-urlencoded'), /zero bytes stripped/);
});

test('an upload that is too large or breaks off leaves no file', async (context) => {
  const { folder, start, send } = aRoute(context);
  await assert.rejects(send(Buffer.concat([large, large])), { status: 413 });
  const { request, reply } = start(large);
  await turn();
  assert.equal(readdirSync(folder).length, 1);
  request.destroy(new Error('aborted'));
  await assert.rejects(reply, { status: 400 });
  assert.deepEqual(readdirSync(folder), []);
});

test('a video that cannot be stored fails only its request', async (context) => {
  const { folder, send } = aRoute(context);
  rmSync(folder, { recursive: true });
  for (let attempt = 0; attempt < 30; attempt++) await assert.rejects(send(large), { code: 'StorageFailed' });
  assert.deepEqual(await send(mp4Start), served(false, mp4Start));
});
