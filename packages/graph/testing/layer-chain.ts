// Builds a sequential model graph for tests.

import { type Graph, graphVersion } from '../graph.ts';
import { addLayer } from '../infer.ts';
import type { Layer } from '../layers/layer.ts';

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
