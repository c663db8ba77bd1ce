// Says which products are computed in bfloat16, and on which devices. TensorFlow would imitate it on others, more slowly
// than it computes in float32.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EngineClass } from '../engine.ts';

/** Depthwise convolutions would gain nothing. */
const convolutions = new Set(['Conv2D', 'Conv2DBackpropInput', 'Conv2DBackpropFilter']);
/** Matrices with a shorter side gain nothing either. So means over a batch, and logits of few classes, stay exact. */
const sideMin = 16;

/** Whether an operation with these inputs takes bfloat16. Batches of products, as in attention, do not. */
export function isLargeProduct(type: string, inputs: readonly { readonly shape: readonly number[] }[]): boolean {
  return convolutions.has(type) || (type === 'MatMul' && inputs.every(({ shape }) => Math.min(...shape) >= sideMin));
}

/** The first compute capability that has bfloat16: Ampere's. */
const capabilityMin = 8;

/**
 * The class of an engine that multiplies in bfloat16. It has a version of its own, so that its features, stages and proofs are never
 * taken for those of float32. Throws EngineUnavailable.
 */
export function withHalfProducts(engineClass: EngineClass): EngineClass {
  const { version, cpuFeatures, gpu } = engineClass;
  const capability = Number(/compute capability (\d+)/.exec(gpu)?.[1]);
  if (gpu === '' ? /\b(avx512|amx)_bf16\b/.test(cpuFeatures) : capability >= capabilityMin)
    return { ...engineClass, version: `${version}, products in bfloat16` };
  const [found, expected] =
    gpu === ''
      ? [`a processor with ${cpuFeatures || 'no known features'}`, 'one with avx512_bf16 or amx_bf16']
      : [gpu, `a compute capability of ${capabilityMin} or more`];
  const remedy = 'leave the field out to compute in float32';
  throw new ThawError(
    'EngineUnavailable',
    `trainers.products is bfloat16: found ${found}; expected ${expected}; ${remedy}`,
  );
}
