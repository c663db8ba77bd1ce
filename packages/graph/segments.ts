// Adapts a video transformer to clips of several segments. The segments are concatenated in time, and every tensor's
// first axis grows with their number. Attention and position embeddings stay within a segment, so each segment has the
// features that it would have alone, and the weights do not change.

import type { Graph } from './graph.ts';
import { addLayer } from './infer.ts';
import type { Layer } from './layers/layer.ts';
import { sequencesOf } from './layers/layer-config.ts';

export interface SegmentCounts {
  /** The number of segments that the graph takes. */
  readonly from: number;
  readonly to: number;
}

/** Returns the same graph for a convolutional model, which reads the segments as one clip with cuts. */
export function withSegments(graph: Graph, { from, to }: SegmentCounts): Graph {
  const isVideoTransformer =
    graph.layers[0]?.outputShape.length === 4 && graph.layers.some(({ kind }) => kind === 'Attention');
  if (from === to || !isVideoTransformer) return graph;
  const layers = new Map<string, Layer>();
  for (const layer of graph.layers) {
    const { path, kind, config, inputs } = layer;
    addLayer(layers, {
      path,
      kind,
      config: { ...config, ...scaledConfig(layer, (size) => (size * to) / from) },
      inputs,
    });
  }
  return { ...graph, layers: [...layers.values()] };
}

function scaledConfig(layer: Layer, scaled: (size: number) => number): Layer['config'] {
  const [length = 0, ...rest] = layer.outputShape;
  if (layer.kind === 'InputLayer') return { batch_input_shape: [null, scaled(length), ...rest] };
  if (layer.kind === 'Reshape') return { target_shape: [scaled(length), ...rest] };
  return layer.kind === 'Attention' || layer.kind === 'Positions' ? { sequences: scaled(sequencesOf(layer)) } : {};
}
