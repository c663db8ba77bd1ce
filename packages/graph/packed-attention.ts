// Enables the attention mask for packed sequences during training. A trained model reads one text at a time and is
// exported without the mask.

import type { Graph } from './graph.ts';
import type { Layer } from './layers/layer.ts';

/** Returns the model for packed sequences, which are separated by one padding position. */
export function withPackedAttention(graph: Graph): Graph {
  return mapAttentionLayers(graph, ({ config, inputs, ...layer }) => {
    return { ...layer, config: { ...config, apart: true }, inputs: [...inputs.slice(0, 3), graph.input] };
  });
}

/** The reverse of withPackedAttention(). */
export function withoutPackedAttention(graph: Graph): Graph {
  return mapAttentionLayers(graph, (layer) => {
    const { apart, ...config } = layer.config;
    return apart === true ? { ...layer, config, inputs: layer.inputs.slice(0, 3) } : layer;
  });
}

function mapAttentionLayers(graph: Graph, change: (attention: Layer) => Layer): Graph {
  return { ...graph, layers: graph.layers.map((layer) => (layer.kind === 'Attention' ? change(layer) : layer)) };
}
