// Scrapes the GPU metrics of a real trainer under the null driver.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { engineUnavailableReason } from '../../packages/setup/engine.mjs';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { killAll, startThaw, until } from '../support/thaw-process.ts';
import { nullGpu } from './null-gpu.ts';

const gibibyte = 2 ** 30;

describe('GPU metrics', {
  skip: engineUnavailableReason({ ...process.env, THAW_TENSORFLOW_GPU: '1' }) ?? false,
}, () => {
  it('describe the GPU that CUDA_VISIBLE_DEVICES selects', async (context) => {
    const settings = { NULL_GPU_COUNT: '3', CUDA_VISIBLE_DEVICES: '2,0', NULL_GPU_MIB: '8192' };
    const metrics = await scrape(context, 1, settings);
    const { memory_used_bytes: used = 0, flops_total: flops = 0, busy_seconds_total: busy = 0, ...others } = metrics;
    assert.ok(busy > 0);
    assert.deepEqual(others, { memory_total_bytes: 8 * gibibyte, utilization_ratio: 0.3 });
    assert.ok(used > 0 && used < gibibyte, `${used} bytes used`);
    assert.ok(flops > 0, 'the determinism check has run matmuls');
  });

  it('omit the utilization of a MIG instance', async (context) => {
    const metrics = await scrape(context, 1, { NULL_GPU_MIG: '1' });
    assert.deepEqual(Object.keys(metrics), ['flops_total', 'memory_used_bytes', 'memory_total_bytes']);
  });

  it('are absent for a CPU job on a machine with a GPU', async (context) => {
    assert.deepEqual(await scrape(context, 0, {}), {});
  });
});

/** Starts a long job and returns its trainer's GPU metrics, by name without the common prefix. */
async function scrape(
  context: TestContext,
  gpus: number,
  settings: NodeJS.ProcessEnv,
): Promise<Record<string, number>> {
  const cwd = await temporaryFolder(context);
  const stages = [{ name: 'long', trainable: ['head/**'], steps: 100_000 }];
  await writeTinyJob(cwd, { changes: { spec: { train: { schedule: { stages } }, trainers: { gpus } } } });
  const thaw = await startThaw(['run', 'job.yaml'], { cwd, env: (await nullGpu(cwd, settings)).env });
  try {
    const log = path.join(resultFiles(path.join(cwd, 'out')).logs, 'trainer-0.jsonl');
    const readLog = () => readFile(log, 'utf8').catch(() => '');
    const port = await until(thaw, async () => /"metricsPort":(\d+).*"ready"/.exec(await readLog())?.[1]);
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    assert.doesNotMatch(await readLog(), /GPU metrics are unavailable/);
    const samples = text.matchAll(/^thaw_trainer_gpu_(\w+)\S* (\S+)$/gm);
    return Object.fromEntries(Array.from(samples, ([, name, value]) => [name, Number(value)]));
  } finally {
    await killAll(thaw);
  }
}
