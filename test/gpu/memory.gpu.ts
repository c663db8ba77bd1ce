// Compares the memory that `thaw plan` estimates with measured peaks, for full-size models: that of TensorFlow's GPU
// allocator, and the trainer's resident memory.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { PlanSummary } from '@thaw/coordinator/plan-summary.ts';
import { runThaw } from '../support/thaw-process.ts';
import { fullSizeWorkloads } from './full-size.ts';
import { withHostPeak } from './host-memory.ts';
import { aGpuJob, logsPeaks, peakBytes, trainOnGpu } from './train-workload.ts';

for (const [name, workload] of Object.entries(fullSizeWorkloads)) {
  it(`${name}: the estimate is within 25 % of the peak`, async (context) => {
    const job = await aGpuJob(context, workload, logsPeaks);
    const [, hostPeak] = await withHostPeak(job.out, trainOnGpu(job));
    const { gpuMemoryBytes, stages, trainer } = JSON.parse(
      (await runThaw(['plan', 'job.yaml', '--json'], job)).stdout,
    ) as Required<PlanSummary>;
    // The estimate leaves out the evictable features. These datasets are small, so nearly all of them are resident.
    const peak = (await peakBytes(job)) - (stages[0]?.cacheBytes ?? 0);
    context.diagnostic(`estimate ${Math.round(gpuMemoryBytes / 1e6)} MB, peak ${Math.round(peak / 1e6)} MB`);
    context.diagnostic(`host ${JSON.stringify(trainer)} peak ${hostPeak} ${JSON.stringify(stages[0])}`);
    assert.ok(Math.abs(gpuMemoryBytes / peak - 1) <= 0.25);
  });
}
