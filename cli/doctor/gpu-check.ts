// Checks this machine's NVIDIA GPUs and libraries, and explains why TensorFlow cannot use a GPU.

import { installedImage } from '@thaw/common/environment/installed-image.ts';
import { missingGpuAdvice } from '@thaw/common/environment/missing-gpu-advice.ts';
import { type Gpu, gpuProblem } from '../../packages/setup/gpus.mjs';
import { tensorflowGpu } from '../../packages/setup/pins.mjs';
import type { Check } from './check.ts';

const part = 'GPU';
const fetchAdvice = `the first job with gpus: 1 downloads TensorFlow with CUDA (${tensorflowGpu.fetched})`;
const cpuAdvice = 'jobs with gpus: 0 run on the CPU';

export interface GpuFindings {
  /** The device that TensorFlow would use; null if TensorFlow does not load. */
  readonly device: string | null;
  /** TensorFlow's reason for not using a GPU; null if it gives none. */
  readonly withoutGpu: string | null;
  /** The GPUs that the driver lists. */
  readonly gpus: readonly Gpu[];
  /** Describes the GPU's wrong result for a test matmul; absent if the result was correct. */
  readonly wrongGpuResult?: string;
}

export function checkGpu({ device, withoutGpu, gpus, wrongGpuResult }: GpuFindings): Check {
  if (wrongGpuResult) {
    const advice = 'train with --gpus 0; thaw doctor --gpu writes a report';
    return { part, state: 'missing', found: `computes wrong results: ${wrongGpuResult}`, advice };
  }
  if (gpus.length === 0) {
    const found = device === 'GPU' ? 'one, visible to TensorFlow' : 'none; jobs run on the CPU (gpus: 0)';
    return { part, state: 'ok', found };
  }
  const found = gpus.map(describe).join('; ');
  if (gpus.some((gpu) => gpuProblem(gpu) !== null)) return { part, state: 'note', found, advice: cpuAdvice };
  if (device === 'GPU') return { part, state: 'ok', found: `${found}: visible to TensorFlow` };
  const cudaAdvice = installedImage() ? missingGpuAdvice({ isImage: true, hasCuda: false }) : fetchAdvice;
  const advice = device === 'CPU' && withoutGpu === null ? cudaAdvice : cpuAdvice;
  return { part, state: 'note', found: `${found}: ${whyUnused(device, withoutGpu)}`, advice };
}

/** Reports TensorFlow's check of the NVIDIA libraries. `passed` is undefined for the CPU build, which has none. */
export function checkCudaLibraries(passed: boolean | undefined, advice: string): Check[] {
  if (passed === undefined) return [];
  const part = 'NVIDIA libraries';
  if (passed) return [{ part, state: 'ok', found: "all load and pass TensorFlow's library check" }];
  return [{ part, state: 'missing', found: "TensorFlow's library check fails, so it would ignore every GPU", advice }];
}

function describe(gpu: Gpu): string {
  const problem = gpuProblem(gpu);
  const facts = `${gpu.name}, compute capability ${gpu.capability ?? 'unknown'}, driver ${gpu.driver}`;
  return problem === null ? facts : `${facts}: ${problem}`;
}

function whyUnused(device: string | null, withoutGpu: string | null): string {
  if (device === null) return 'not checked, because TensorFlow is not loaded';
  return `not visible to TensorFlow: ${withoutGpu ?? 'the CPU build is installed'}`;
}
