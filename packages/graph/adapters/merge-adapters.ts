// Merges LoRA adapters into their base layers: W + scale * A B gives the same output without adapters.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Adapter, Graph } from '../graph.ts';
import { adapterKernels } from './adapters.ts';

/**
 * Merges all adapters into `weights`, which cover the whole graph. Sums are computed in float64 and rounded once, so
 * they are identical on every machine.
 */
export function mergeAdapters({ adapters = [] }: Pick<Graph, 'adapters'>, weights: Weights): Weights {
  const merged = new Map(weights);
  for (const adapter of adapters) {
    const name = `${adapter.layer}/kernel`;
    const kernel = weights.get(name);
    const [down, up] = adapterKernels(adapter).map((kernelName) => weights.get(kernelName));
    invariant(kernel !== undefined && down !== undefined && up !== undefined, `${name} and its adapter have values`);
    merged.set(name, mergedKernel(kernel, { down, up, adapter }));
    for (const kernelName of adapterKernels(adapter)) merged.delete(kernelName);
  }
  return merged;
}

interface Values {
  /** The adapter's A: [inputs, rank], or [height, width, inputs, rank]. */
  readonly down: Tensor;
  /** The adapter's B: [rank, outputs], or [1, 1, rank, outputs]. */
  readonly up: Tensor;
  readonly adapter: Adapter;
}

/**
 * Returns one layer's merged kernel. Kernel positions count as inputs, because a convolution followed by a 1x1
 * convolution is a single matmul.
 */
function mergedKernel({ shape, data }: Tensor, { down, up, adapter: { rank, scale } }: Values): Tensor {
  const outputs = shape.at(-1) as number;
  const [a, b] = [down.data, up.data];
  const sums = new Float64Array(outputs);
  const merged = new Float32Array(data.length);
  for (let row = 0; row * outputs < data.length; row++) {
    sums.fill(0);
    for (let r = 0; r < rank; r++) {
      const factor = a[row * rank + r] as number;
      for (let i = 0; i < outputs; i++) sums[i] = (sums[i] as number) + factor * (b[r * outputs + i] as number);
    }
    const start = row * outputs;
    for (let i = 0; i < outputs; i++) merged[start + i] = (data[start + i] as number) + scale * (sums[i] as number);
  }
  return { shape, data: merged };
}
