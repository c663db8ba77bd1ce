// bfloat16 mixed precision: selects the matmuls and convolutions that use it, and the devices that support it. On other
// devices TensorFlow would emulate it, which is slower than float32.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { bfloat16CapabilityMin, capabilityOf } from '@thaw/job/compilation.ts';

/** Depthwise convolutions would gain nothing. */
export const convolutions = new Set(['Conv2D', 'Conv2DBackpropInput', 'Conv2DBackpropFilter']);
/** Matrices with a smaller dimension gain nothing either, so batch means and logits of few classes stay in float32. */
const sideMin = 16;

/** Whether an operation with these inputs runs in bfloat16. Batched matmuls, as in attention, do not. */
export function isLargeMatmul(type: string, inputs: readonly { readonly shape: readonly number[] }[]): boolean {
  return convolutions.has(type) || (type === 'MatMul' && inputs.every(({ shape }) => Math.min(...shape) >= sideMin));
}

/** `cpuFeatures` is separated by spaces, as in an engine class. */
export function hasBfloat16(cpuFeatures: string): boolean {
  return /\b(avx512|amx)_bf16\b/.test(cpuFeatures);
}

/**
 * Returns the engine class for bfloat16 matmuls. Its version string is part of cache keys, so its features, stages and
 * determinism checks are never confused with those of float32. Throws EngineUnavailable.
 */
export function withBfloat16Matmul<Class extends Record<'version' | 'cpuFeatures' | 'gpu', string>>(
  engineClass: Class,
): Class {
  const { version, cpuFeatures, gpu } = engineClass;
  const capability = capabilityOf(gpu);
  if (capability === null ? hasBfloat16(cpuFeatures) : capability >= bfloat16CapabilityMin)
    return { ...engineClass, version: `${version}, products in bfloat16` };
  const [found, expected] =
    gpu === ''
      ? [`a CPU with ${cpuFeatures || 'no known features'}`, 'one with avx512_bf16 or amx_bf16']
      : [gpu, `a compute capability of ${bfloat16CapabilityMin} or more`];
  const remedy = 'omit the field to use float32';
  throw new ThawError(
    'EngineUnavailable',
    `trainers.matmulPrecision is bfloat16: found ${found}; expected ${expected}; ${remedy}`,
  );
}
