// Reads a model's context length from its position embeddings, and rebuilds the model for a different sequence length.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from './graph.ts';
import { addLayer } from './infer.ts';
import type { Layer } from './layers/layer.ts';

/** Returns the maximum sequence length, or infinity if the model has no position embeddings. */
export function contextLengthOf({ layers }: Graph): number {
  const limits = layers.flatMap(({ kind, config }) => {
    if (kind === 'Positions') return Number(config.input_dim) - Number(config.offset ?? 0);
    return kind === 'Rotary' ? Number(config.places) : [];
  });
  return Math.min(...limits);
}

/** Returns the model for another sequence length, or null if a layer rejects it or a weight shape would change. */
export function withSequenceLength(graph: Graph, tokens: number): Graph | null {
  const layers = new Map<string, Layer>();
  for (const { path, kind, config, inputs, weights } of graph.layers) {
    const resizedConfig = kind === 'InputLayer' ? { ...config, batch_input_shape: [null, tokens] } : config;
    try {
      const added = addLayer(layers, { path, kind, config: resizedConfig, inputs });
      if (added.weights.some(({ shape }, i) => shape.join() !== weights[i]?.shape.join())) return null;
    } catch (thrown) {
      if (thrown instanceof ThawError) return null;
      throw thrown;
    }
  }
  return { ...graph, layers: [...layers.values()] };
}
