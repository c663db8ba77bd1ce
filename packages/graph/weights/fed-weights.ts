// Selects the frozen weights that are fed to a compiled graph as inputs instead of embedded as constants. Convolutions
// run faster on constants, but a text model's many large matrices would take seconds to embed and use memory in every
// graph. The choice affects rounding, so all programs of a job make the same one.

import { smallFloatsMax } from '@thaw/common/tensors/large-tensor.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '../graph.ts';
import type { Layer, WeightSpec } from '../layers/layer.ts';

/** Returns the names of the fed weights: the large weights of layers that output a sequence. */
export function fedWeights({ layers }: Pick<Graph, 'layers'>): ReadonlySet<string> {
  const sequenceWeights = layers
    .filter(({ outputShape }) => outputShape.length === 2)
    .flatMap(({ weights }) => weights);
  return new Set(sequenceWeights.filter(({ shape }) => elementsOf(shape) > smallFloatsMax).map(({ name }) => name));
}

/** A smaller matrix stays in a CPU's cache. */
const largeKernelFloatsMin = 2 ** 18;

/** Returns the large matrices of Dense layers that are not among the `trainable` weights. */
export function frozenKernels(layers: readonly Layer[], trainable: readonly string[]): WeightSpec[] {
  return layers
    .flatMap(({ kind, weights }) => (kind === 'Dense' ? weights : []))
    .filter(({ name, shape }) => elementsOf(shape) >= largeKernelFloatsMin && !trainable.includes(name));
}
