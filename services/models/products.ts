// Counts what a network multiplies, by which times are reckoned before anything has run. Pure.

import { kindOf } from '@thaw/common/layers/layers.ts';
import type { Graph, Layer, Partition, Weights } from '@thaw/common/model/graph.ts';
import { elementsOf } from '@thaw/common/model/weights/parameters.ts';

/** Products and sums that one thread computes in a second, as measured of distilgpt2 on a processor at 2 GHz. */
export const usualPace = 25e9;

/**
 * Multiplications for one sample: forward, back to what was trained before the layer, and to the layer's own kernel.
 */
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
 * Multiplications for one sample, forward. `frozen`: the weights, where they never change: a kernel that is the same at
 * each place in time is applied once.
 */
export function productsOf(
  { layers }: Graph,
  { path, kind, weights, outputShape, config }: Layer,
  frozen?: Weights,
): number {
  const places = elementsOf(outputShape.slice(0, -1));
  // It has no table of its own, and an attention multiplies all places with each other, twice.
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
