// Plans the video guide's job for 250,000 videos in a simulated bucket, on 1, 8 and 32 A100s and H200s with eight cores each. Nothing is trained.
// The decoding times are those that the `copies` benchmark has measured on real 720p videos.

import assert from 'node:assert/strict';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { type GpuJobTime, gpuJobTime } from '@thaw/plan/gpu-job-time.ts';
import { sampleWork } from '@thaw/plan/gpu-pass-time.ts';
import { defaultHardware } from '@thaw/plan/gpu-step-time.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { gpuProfiles } from '@thaw/schedule/cost-constants.ts';
import { cacheDirectory } from '../../packages/setup/locations.mjs';
import { inFolder } from '../harness/benchmark.ts';
import { readResults } from '../harness/result-file.ts';
import type { CopiesResult } from '../video/copies.ts';
import { withBucket } from './scenarios.ts';

export interface VideoPlanResult extends GpuJobTime {
  readonly gpu: string;
  readonly gpus: number;
  readonly clips: number;
  /** The bytes of the compact copies. */
  readonly storedBytes: number;
}

const model = { source: 'hf:facebook/vjepa2-vitl-fpc64-256' };
const job = { task: 'videoClassification', model, data: 's3://data/clips', trainers: { gpus: 1 } };
const dataset = { clips: 250_000, classes: 40, clipSeconds: 10, clipBytes: 3e6, latencyMilliseconds: 0 };
const hardware = { ...defaultHardware, topology: { ...defaultHardware.topology, linkBitsPerSecond: 10e9 } };

export async function benchVideoPlan(): Promise<VideoPlanResult[]> {
  const [originals, copies] = await readResults<CopiesResult>('copies');
  assert.ok(originals && copies, 'found no decoding times; run the copies benchmark first');
  const indexed = await inFolder((folder) =>
    withBucket({ ...dataset, folder, model }, ({ env }) =>
      prepareJob({
        jobText: JSON.stringify(job),
        fileName: 'job.yaml',
        baseDir: folder,
        cacheDirectory: cacheDirectory(process.env),
        s3: s3Environment(env),
      }),
    ),
  );
  return Object.entries(gpuProfiles).flatMap(([model, gpuProfile]) => {
    const prepared = {
      ...indexed,
      gpuProfile,
      decodeSeconds: originals.passSeconds,
      copySeconds: { making: copies.passSeconds - copies.epochSeconds, reading: copies.epochSeconds },
    };
    const work = sampleWork(prepared, hardware);
    return [1, 8, 32].map((gpus) => ({
      gpu: model.toUpperCase(),
      gpus,
      clips: dataset.clips,
      storedBytes: work.copying.storedBytes,
      ...gpuJobTime(prepared, { ...hardware, gpu: gpuProfile, gpus, placement: 'nodes', work }),
    }));
  });
}
