import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { Registry } from 'prom-client';
import { timmGraph } from '../../../test/support/synthetic-timm.ts';
import { threadsOf } from '../model/model-processes.ts';
import { createBodies, errorResponse, tooBusy } from './http-responses.ts';
import { servingMetrics } from './model-server.ts';

/** A request with so many bytes, which may say less or nothing of its length. */
function request(bytes: number, announced: number | null = bytes): never {
  const stream = Object.assign(new PassThrough(), {
    headers: announced === null ? {} : { 'content-length': String(announced) },
  });
  stream.end(Buffer.alloc(bytes, 7));
  return stream as never;
}

const lengthOf = async (body: Uint8Array): Promise<number> => body.length;

test('a request body is rejected with 413 if its actual or declared length exceeds the limit', async () => {
  const { read } = createBodies(10, 'send less');
  assert.deepEqual([await read(request(10), lengthOf), await read(request(10, null), lengthOf)], [10, 10]);
  for (const large of [request(11), request(11, null), request(1, 11)]) {
    const refused = await read(large, lengthOf).catch((error: ThawError) => errorResponse(error));
    assert.deepEqual(refused, {
      status: 413,
      body: { error: 'found a body of more than 10 bytes; send less', code: 'DataInvalid' },
    });
  }
});

test('the model server rejects requests as busy while eight maximum-size request bodies are buffered', async () => {
  const { read } = createBodies(10, '');
  let release = (): void => undefined;
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  const working = Array.from({ length: 8 }, () => read(request(10), () => held));
  await assert.rejects(read(request(1), lengthOf), /busy/);
  release();
  await Promise.all(working);
  assert.equal(await read(request(1), lengthOf), 1);
});

test('the model server accepts many concurrent small requests, up to a limit on their total size', async () => {
  const { read } = createBodies(10, '');
  const small = Array.from({ length: 40 }, () => read(request(2), lengthOf));
  await assert.rejects(read(request(1), lengthOf), /busy/);
  assert.deepEqual(await Promise.all(small), Array(40).fill(2));
  const huge: PassThrough = request(1000);
  await assert.rejects(read(huge as never, lengthOf), /more than 10 bytes/);
  assert.equal(huge.readableFlowing, true);
});

test('the model server returns 400 for invalid requests, 503 when unavailable and 500 for internal errors', () => {
  const statusOf = (error: ThawError) => errorResponse(error).status;
  assert.equal(statusOf(new ThawError('DataInvalid', '')), 400);
  assert.equal(statusOf(new ThawError('Cancelled', '')), 503);
  assert.equal(statusOf(new ThawError('NonFinite', '')), 500);
  assert.equal(statusOf(tooBusy()), 503);
  assert.deepEqual(errorResponse(tooBusy()).body, { error: tooBusy().message });
});

test('the model server exports request and sample counts as Prometheus metrics', async () => {
  const registry = new Registry();
  const metrics = servingMetrics(registry, () => 3);
  metrics.recordResponse(200, 5, 0.5);
  metrics.recordResponse(400, 0, 0.25);
  const lines = (await registry.metrics()).split('\n');
  for (const line of [
    'thaw_serve_waiting_samples 3',
    'thaw_serve_samples_total 5',
    'thaw_serve_request_seconds_sum{status="200"} 0.5',
    'thaw_serve_request_seconds_count{status="400"} 1',
  ]) {
    assert.ok(lines.includes(line), line);
  }
});

test('one inference worker gets all CPU cores if the model is large, and otherwise each gets one core', () => {
  const [large, small] = [224, 96].map((side) => ({ graph: timmGraph('resnet18')({ height: side, width: side }) }));
  assert.ok(large && small);
  assert.deepEqual(
    [threadsOf(1, 'tensorflow', large), threadsOf(0, 'wasm', large), threadsOf(0, 'tensorflow', small)],
    [1, 1, 1],
  );
  assert.equal(threadsOf(0, 'tensorflow', large), usableCpuCores());
});

test('the model server rejects a gzip-encoded request body', async () => {
  const encoded = (encoding: string) =>
    Object.assign(request(1) as object, { headers: { 'content-encoding': encoding } }) as never;
  const { read } = createBodies(10, '');
  assert.equal(await read(encoded('Identity'), lengthOf), 1);
  await assert.rejects(read(encoded('gzip'), lengthOf), { code: 'DataInvalid', message: /compressed as gzip/ });
});
