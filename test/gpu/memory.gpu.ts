// Compares the memory that `thaw plan` estimates with measured peaks, for full-size models: that of TensorFlow's GPU
// allocator, and the trainer's resident memory.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import type { PlanSummary } from '@thaw/plan/plan-summary.ts';
import { writeFlashClips } from '../support/fixtures/flash-clips.ts';
import { runThaw } from '../support/thaw-process.ts';
import { fullSizeWorkloads, largeVideoWorkload } from './full-size.ts';
import { hostEstimateFor, withHostPeak } from './host-memory.ts';
import { aGpuJob, logsPeaks, peakBytes, trainOnGpu } from './train-workload.ts';

const compiled = {
  'V-JEPA 2, LoRA, compiled': largeVideoWorkload(),
  'DistilBERT, all layers, compiled': fullSizeWorkloads['DistilBERT, all layers'],
};
/** The memory of a GPU with 16 GB, less the CUDA context. */
const mebibytesOf16Gb = '14500';

for (const [name, workload] of Object.entries({ ...fullSizeWorkloads, ...compiled })) {
  it(`${name}: estimated GPU and host memory are close to the measured peaks`, async (context) => {
    const compile = name in compiled;
    const settings = { ...logsPeaks, ...(compile && { NULL_GPU_MIB: mebibytesOf16Gb }) };
    const job = await aGpuJob(context, { ...workload, trainers: { max: 1, compile } }, settings);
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

/** The memory of an L4 or an A10G, less the CUDA context. */
const mebibytesOf24Gb = '22000';

for (const [preset, segments] of [
  ['lp-lora', 3],
  ['lp-lora', 4],
  ['full', 4],
] as const) {
  it(`V-JEPA 2 with ${preset} on ${segments} segments of 224 pixels fits on a GPU with 24 GB`, async (context) => {
    const job = await aGpuJob(context, fullSizeWorkloads['V-JEPA 2, frozen'], {
      ...logsPeaks,
      NULL_GPU_MIB: mebibytesOf24Gb,
    });
    await writeFlashClips(job.cwd, 8);
    const spec = {
      task: 'videoClassification',
      model: {
        source: 'hf:facebook/vjepa2-vitl-fpc64-256',
        input: { size: 224, segments },
        head: [{ attentivePooling: {} }],
      },
      data: { source: 'file:flashes.csv', split: { official: true }, shards: 2 },
      train: { localSteps: 64, schedule: { preset, epochs: 1 } },
      trainers: { gpus: 1, replicas: 1 },
      output: { formats: ['safetensors'] },
    };
    await writeFile(path.join(job.cwd, 'job.yaml'), JSON.stringify(spec));
    await trainOnGpu(job);
    context.diagnostic(`peak: ${Math.round((await peakBytes(job)) / 1e6)} MB`);
  });
}
