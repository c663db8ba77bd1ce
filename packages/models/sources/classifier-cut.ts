// Finds where a pretrained model's classifier starts: walks back from the output over all layers that only reduce or
// classify.

import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';

const in2dAnd3d = (kind: string): string[] => [`${kind}2D`, `${kind}3D`];
const globalPoolings = new Set(['GlobalAveragePooling', 'GlobalMaxPooling'].flatMap(in2dAnd3d));
const averagePoolings = in2dAnd3d('AveragePooling');
const classifierKinds = new Set([...globalPoolings, ...averagePoolings, 'Flatten', 'Reshape', 'Dropout']);

/** Name of the last layer before the classifier; the output layer itself in a model without one. */
export function classifierCut(graph: Graph): string {
  const byPath = new Map(graph.layers.map((layer) => [layer.path, layer]));
  const before = ({ inputs }: Layer): Layer | undefined =>
    inputs.length === 1 ? byPath.get(inputs[0] as string) : undefined;
  let layer = byPath.get(graph.output) as Layer;
  while (layer.outputShape.length === 1 || classifierKinds.has(layer.kind) || isPooled(layer, before)) {
    const input = before(layer);
    if (!input) break;
    layer = input;
  }
  return layer.path.replace(/^backbone\//, '');
}

/** MobileNet and MobileNetV3 classify with convolutions on a 1 x 1 feature map, after global pooling. */
function isPooled(layer: Layer, before: (layer: Layer) => Layer | undefined): boolean {
  for (let at: Layer | undefined = layer; at; at = before(at)) {
    if (globalPoolings.has(at.kind)) return true;
    if (at.outputShape.slice(0, -1).some((size) => size !== 1)) return false;
  }
  return false;
}
