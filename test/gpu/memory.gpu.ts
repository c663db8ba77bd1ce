// Compares the GPU memory that `thaw plan` estimates with the peak of TensorFlow's allocator, for full-size models.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { PlanSummary } from '@thaw/coordinator/plan-summary.ts';
import { runThaw } from '../support/thaw-process.ts';
import { fullSizeWorkloads } from './full-size.ts';
import { aGpuJob, logsPeaks, peakBytes, trainOnGpu } from './train-workload.ts';

for (const [name, workload] of Object.entries(fullSizeWorkloads)) {
  it(`${name}: the estimate is within 25 % of the peak`, async (context) => {
    const job = await aGpuJob(context, workload, logsPeaks);
    await trainOnGpu(job);
    const { gpuMemoryBytes, stages } = JSON.parse(
      (await runThaw(['plan', 'job.yaml', '--json'], job)).stdout,
    ) as Required<PlanSummary>;
    // The estimate leaves out the evictable features. These datasets are small, so nearly all of them are resident.
    const peak = (await peakBytes(job)) - (stages[0]?.cacheBytes ?? 0);
    context.diagnostic(`estimate ${Math.round(gpuMemoryBytes / 1e6)} MB, peak ${Math.round(peak / 1e6)} MB`);
    assert.ok(Math.abs(gpuMemoryBytes / peak - 1) <= 0.25);
  });
}
