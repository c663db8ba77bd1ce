// Rewrites a graph with standard Keras layers for export. Keras only has zero padding for clips, so the replicate
// padding of a Conv3D (`time_padding`) becomes layers that crop the first and last frames and concatenate them to the
// input.

import type { Graph } from '@thaw/graph/graph.ts';
import { addingTo, addLayer } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { axesOf, type ConfiguredLayer, paddingOf, repeatsFrames, sizesOf } from '@thaw/graph/layers/layer-config.ts';
import { edgePadding, sameSliding } from '@thaw/graph/layers/window.ts';

/** Returns the rewritten graph, or the same graph if nothing needs rewriting. Weight names do not change. */
export function inKerasLayers(graph: Graph): Graph {
  if (!graph.layers.some((layer) => axesOf(layer) === 3 && repeatsFrames(layer))) return graph;
  const layers = new Map<string, Layer>();
  for (const layer of graph.layers) {
    if (axesOf(layer) === 3 && repeatsFrames(layer)) addPadded(layers, layer);
    else layers.set(layer.path, layer);
  }
  return { ...graph, layers: [...layers.values()] };
}

function addPadded(layers: Map<string, Layer>, layer: Layer): void {
  const { path, kind, config } = layer;
  const { time_padding: _, ...settings } = config;
  const [input = ''] = layer.inputs;
  const [frames = 0, ...image] = layers.get(input)?.outputShape ?? [];
  const add = addingTo(layers, `${path}_`);
  const without = (before: number, after: number): object => ({ cropping: [[before, after], [0, 0], [0, 0]] }); // biome-ignore format: one pair an axis
  const first = add('first', 'Cropping3D', [input], without(0, frames - 1));
  const last = add('last', 'Cropping3D', [input], without(frames - 1, 0));
  const [window = 1] = extentsOf(layer);
  const [before, after] = edgePadding(window);
  const edges = [...Array<string>(before).fill(first), input, ...Array<string>(after).fill(last)];
  let x = add('frames', 'Concatenate', edges, { axis: 1 });
  if (paddingOf(layer) === 'same')
    x = add('pad', 'ZeroPadding3D', [x], { padding: [[0, 0], ...samePads(layer, image)] });
  addLayer(layers, { path, kind, config: { ...settings, padding: 'valid' }, inputs: [x] });
}

/** Effective kernel size along each axis, including dilation. */
function extentsOf(layer: ConfiguredLayer): readonly number[] {
  const dilation = sizesOf(layer, 'dilation_rate', 1);
  return sizesOf(layer, 'kernel_size').map((size, axis) => (size - 1) * (dilation[axis] as number) + 1);
}

/** The `same` padding along height and width. */
function samePads(layer: ConfiguredLayer, [height = 0, width = 0]: readonly number[]): (readonly [number, number])[] {
  const [, ...extents] = extentsOf(layer);
  const [, ...strides] = sizesOf(layer, 'strides', 1);
  return [height, width].map((size, axis) => sameSliding(size, extents[axis] as number, strides[axis] as number).pad);
}
