// Counts a model's multiply-accumulate operations (MACs), to estimate run time before anything runs. Pure.

import { kindOf } from '@thaw/common/layers/layers.ts';
import type { Graph, Layer, Partition, Weights } from '@thaw/common/model/graph.ts';
import { elementsOf } from '@thaw/common/model/weights/parameters.ts';

/** FLOPs per second of one thread, measured with distilgpt2 on a 2 GHz CPU. */
export const usualPace = 25e9;

/** MACs of a training step for one sample: forward pass, input gradients where needed, and weight gradients. */
export function productsOfStep(graph: Graph, { suffix }: Partition, trained: ReadonlySet<string>): number {
  const wanted = new Set(suffix);
  const reached = new Set<string>();
  let products = 0;
  for (const layer of graph.layers) {
    if (!wanted.has(layer.path)) continue;
    const isTrained = layer.weights.some(({ name }) => trained.has(name));
    const isBehind = layer.inputs.some((input) => reached.has(input));
    if (isTrained || isBehind) reached.add(layer.path);
    products += (1 + Number(isTrained) + Number(isBehind)) * productsOf(graph, layer);
  }
  return products;
}

/**
 * Forward MACs of a layer for one sample. Pass `frozen` if the weights never change: a kernel that is constant over
 * time is then counted once.
 */
export function productsOf(
  { layers }: Graph,
  { path, kind, weights, outputShape, config }: Layer,
  frozen?: Weights,
): number {
  const places = elementsOf(outputShape.slice(0, -1));
  // A tied LM head has no weights of its own. Attention has two matmuls over all pairs of positions.
  if (kind === 'TiedDense') {
    const table = layers.find((layer) => layer.path === config.of)?.weights[0]?.shape ?? [];
    return places * elementsOf(table);
  }
  if (kind === 'Attention') return 2 * places * elementsOf(outputShape);
  if (kind === 'WindowAttention') return 2 * (outputShape[1] as number) * elementsOf(outputShape);
  const { affine } = kindOf({ path, kind, config });
  const [kernel] = weights;
  if (!affine || !kernel) return 0;
  const known = frozen?.get(kernel.name);
  return places * elementsOf((known && affine.smaller?.(known)?.shape) ?? kernel.shape);
}
