// Counts a model's multiply-accumulate operations (MACs), to estimate run time before anything runs. Pure.

import { elementsOf, type Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { sequencesOf } from '@thaw/graph/layers/layer-config.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';

/** MACs per second of one thread, measured with distilgpt2 on a 2 GHz CPU. */
export const typicalMacsPerThreadSecond = 25e9;

/** MACs of a training step for one sample: forward pass, input gradients where needed, and weight gradients. */
export function stepMacs(graph: Graph, { suffix }: Partition, trained: ReadonlySet<string>): number {
  const suffixPaths = new Set(suffix);
  const requiresGrad = new Set<string>();
  let macs = 0;
  for (const layer of graph.layers) {
    if (!suffixPaths.has(layer.path)) continue;
    const isTrained = layer.weights.some(({ name }) => trained.has(name));
    const needsInputGradient = layer.inputs.some((input) => requiresGrad.has(input));
    if (isTrained || needsInputGradient) requiresGrad.add(layer.path);
    macs += (1 + Number(isTrained) + Number(needsInputGradient)) * forwardMacs(graph, layer);
  }
  return macs;
}

/**
 * Forward MACs of a layer for one sample. Pass `frozen` if the weights never change: a 3D kernel that repeats along
 * its frame axis is then counted for one frame.
 */
export function forwardMacs(
  { layers }: Graph,
  { path, kind, weights, outputShape, config }: Layer,
  frozen?: Weights,
): number {
  const positions = elementsOf(outputShape.slice(0, -1));
  // A tied LM head has no weights of its own. Attention has two matmuls over all pairs of positions.
  if (kind === 'TiedDense') {
    const table = layers.find((layer) => layer.path === config.of)?.weights[0]?.shape ?? [];
    return positions * elementsOf(table);
  }
  if (kind === 'Attention') return (2 * positions * elementsOf(outputShape)) / sequencesOf({ path, kind, config });
  if (kind === 'WindowAttention') return 2 * (outputShape[1] as number) * elementsOf(outputShape);
  const { affine } = kindOf({ path, kind, config });
  const [kernel] = weights;
  if (!affine || !kernel) return 0;
  const frozenKernel = frozen?.get(kernel.name);
  return positions * elementsOf((frozenKernel && affine.smaller?.(frozenKernel)?.shape) ?? kernel.shape);
}
