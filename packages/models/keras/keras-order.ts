// The order in which Keras lists the layers of a functional model: by depth from the output, then by first visit in a
// traversal from the output. Files with numbered, unnamed layers use this order. Source: keras/src/ops/function.py,
// map_graph().

import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';

export function kerasOrder(graph: Graph): Layer[] {
  const byPath = new Map(graph.layers.map((layer) => [layer.path, layer]));
  const visited = visitOrder(graph, byPath);
  const depth = new Map<string, number>();
  for (const { path, inputs } of graph.layers.toReversed()) {
    if (!visited.has(path)) continue;
    const layerDepth = depth.get(path) ?? 0;
    depth.set(path, layerDepth);
    for (const input of inputs) depth.set(input, Math.max(depth.get(input) ?? 0, layerDepth + 1));
  }
  const rank = (layer: Layer): number => depth.get(layer.path) as number;
  return graph.layers
    .filter(({ path }) => visited.has(path))
    .sort((a, b) => rank(b) - rank(a) || (visited.get(a.path) as number) - (visited.get(b.path) as number));
}

/** Numbers the output and its ancestors in depth-first order. */
function visitOrder(graph: Graph, byPath: ReadonlyMap<string, Layer>): Map<string, number> {
  const visited = new Map<string, number>();
  const waiting = [graph.output];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    if (visited.has(path)) continue;
    visited.set(path, visited.size);
    waiting.push(...(byPath.get(path)?.inputs ?? []).toReversed());
  }
  return visited;
}
