// Checks that a stage's backward pass is supported. Some layers can run frozen but have no gradient in the engine, so a
// stage that would backpropagate through one is rejected before it starts.

import { ThawError } from '../../errors/thaw-error.ts';
import type { Layer } from '../../layers/layer.ts';
import { sizesOf } from '../../layers/layer-config.ts';
import type { Graph } from '../graph.ts';

/**
 * Throws NotSupported naming the first layer that has a trainable weight, or follows such a layer, and has no gradient.
 * `trainable` lists the names of the trainable weights.
 */
export function requireGradients(graph: Graph, trainable: readonly string[]): void {
  const names = new Set(trainable);
  const reached = new Set<string>();
  for (const layer of graph.layers) {
    const trains = layer.weights.some(({ name }) => names.has(name));
    if (!trains && !layer.inputs.some((input) => reached.has(input))) continue;
    reached.add(layer.path);
    if (hasGradient(layer)) continue;
    const what = trains ? 'its weights' : 'layers before it';
    throw new ThawError(
      'NotSupported',
      `${layer.path} (${layer.kind}): found dilation_rate ${JSON.stringify(layer.config.dilation_rate)}, which has no ` +
        `gradient; expected 1 when ${what} are trained. Train only layers after it`,
      { data: { layer: layer.path } },
    );
  }
}

function hasGradient(layer: Layer): boolean {
  return sizesOf(layer, 'dilation_rate', 1).every((rate) => rate === 1);
}
