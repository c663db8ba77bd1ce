import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { Registry } from 'prom-client';
import { timmGraph } from '../../../test/support/synthetic-timm.ts';
import { threadsOf } from '../model/model-processes.ts';
import { errorResponse, tooBusy } from './http-responses.ts';
import { servingMetrics } from './model-server.ts';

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
