// The null driver's settings for a GPU that takes as long as a real one.

import { type GpuProfile, kernelCosts } from '@thaw/schedule/cost-constants.ts';

/** `slowdown` divides the rates of the GPU and its bus, so that a few CPU cores can keep it busy. */
export function timedGpu(gpu: GpuProfile, slowdown = 1): NodeJS.ProcessEnv {
  const rates = {
    NULL_GPU_TFLOPS: (kernelCosts.matmulShare * gpu.matmulFlops.tf32) / 1e12,
    NULL_GPU_ATTENTION_TFLOPS: (kernelCosts.attentionShare * gpu.matmulFlops.tf32) / 1e12,
    NULL_GPU_MEMORY_GBPS: (kernelCosts.memoryShare * gpu.memoryBytesPerSecond) / 1e9,
    NULL_GPU_PINNED_GBPS: 25,
    NULL_GPU_PAGEABLE_GBPS: 10,
  };
  return {
    ...Object.fromEntries(Object.entries(rates).map(([name, rate]) => [name, String(rate / slowdown)])),
    NULL_GPU_KERNEL_US: String(1e6 * kernelCosts.fixedSeconds * slowdown),
    NULL_GPU_LAUNCH_US: String(1e6 * kernelCosts.launchSeconds),
    NULL_GPU_MIB: String(gpu.memoryBytes / 2 ** 20),
    NULL_GPU_TIMING: '1',
    NULL_GPU_MULTIPROCESSORS: '65535',
    NULL_GPU_WORD: '1',
    // The recorder would slow every call.
    NODE_OPTIONS: '',
  };
}
