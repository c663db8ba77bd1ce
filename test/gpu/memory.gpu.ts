// Compares the memory that `thaw plan` estimates with measured peaks, for full-size models: that of TensorFlow's GPU
// allocator, and the trainer's resident memory.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { PlanSummary } from '@thaw/coordinator/plan-summary.ts';
import { runThaw } from '../support/thaw-process.ts';
import { fullSizeWorkloads } from './full-size.ts';
import { hostEstimateFor, withHostPeak } from './host-memory.ts';
import { aGpuJob, logsPeaks, peakBytes, trainOnGpu } from './train-workload.ts';

for (const [name, workload] of Object.entries(fullSizeWorkloads)) {
  it(`${name}: estimated GPU and host memory are close to the measured peaks`, async (context) => {
    const job = await aGpuJob(context, { ...workload, trainers: { max: 1 } }, logsPeaks);
    const [, hostPeak] = await withHostPeak(job.out, trainOnGpu(job));
    const { gpuMemoryBytes, stages } = JSON.parse(
      (await runThaw(['plan', 'job.yaml', '--json'], job)).stdout,
    ) as Required<PlanSummary>;
    const { cacheBytes = 0, gradientBytes = 0, epochsMax = 1 } = stages[0] ?? {};
    // The estimate leaves out what is evictable: the features of these small datasets, and an earlier epoch's state.
    const peak = (await peakBytes(job)) - cacheBytes - (epochsMax > 1 ? 3 * gradientBytes : 0);
    const hostEstimate = await hostEstimateFor(job.cwd, job.env);
    const megabytes = (...bytes: number[]): string => bytes.map((one) => Math.round(one / 1e6)).join(' / ');
    context.diagnostic(
      `estimate / peak in MB: GPU ${megabytes(gpuMemoryBytes, peak)}, host ${megabytes(hostEstimate, hostPeak)}`,
    );
    assert.ok(Math.abs(gpuMemoryBytes / peak - 1) <= 0.25, 'the GPU estimate is within 25 % of the peak');
    const hostMax = 1.5 * hostPeak;
    assert.ok(hostEstimate >= hostPeak && hostEstimate <= hostMax, 'the host estimate is 1 to 1.5 times the peak');
  });
}
