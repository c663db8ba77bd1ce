// Builds a sequential model graph for tests.

import type { Layer } from '../layers/layer.ts';
import { type Graph, graphVersion } from '../model/graph.ts';
import { addLayer } from '../model/infer.ts';

export type ChainedLayer = readonly [name: string, kind: string, config?: Layer['config']];

/** The input is called `backbone/input`, and each layer `backbone/NAME`. */
export function layerChain(inputShape: readonly number[], ...chained: readonly ChainedLayer[]): Graph {
  const layers = new Map<string, Layer>();
  const input = 'backbone/input';
  addLayer(layers, {
    path: input,
    kind: 'InputLayer',
    config: { batch_input_shape: [null, ...inputShape] },
    inputs: [],
  });
  let output = input;
  for (const [name, kind, config = {}] of chained) {
    output = addLayer(layers, { path: `backbone/${name}`, kind, config, inputs: [output] }).path;
  }
  return { version: graphVersion, layers: [...layers.values()], input, output };
}
