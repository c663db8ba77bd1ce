// Writes a model as Keras' `.h5`: `model_config` is in the root's attributes, and `model_weights` has one group for
// each layer with its arrays listed in `weight_names`. Keras assigns them to its layers by position, so both are in its
// order.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { type GroupWriter, writeHdf5File } from './hdf5-file.ts';
import { inKerasLayers } from './in-keras-layers.ts';
import { kerasOrder } from './keras-order.ts';
import { lastName } from './stored-layer.ts';
import { legacyTopology } from './topology.ts';

/** The last version of Keras that wrote configs in this form. */
const kerasVersion = '2.15.0';

export interface KerasModelContent {
  readonly graph: Graph;
  readonly weights: Weights;
  /** Labels, preprocessing and digest, which are stored with the model and ignored by Keras. */
  readonly metadata: object;
}

/** Writes the model to `file`, overwriting it. */
export function writeKerasH5(file: string, content: KerasModelContent): Promise<void> {
  const { weights, metadata } = content;
  const graph = inKerasLayers(content.graph);
  return writeHdf5File(file, (root) => {
    const about = { keras_version: kerasVersion, backend: 'tensorflow' };
    writeStringAttributes(root, { ...about, model_config: JSON.stringify(legacyTopology(graph)) });
    writeStringAttributes(root, { thaw: JSON.stringify(metadata) });
    const group = root.group('model_weights');
    writeStringAttributes(group, about);
    const layers = kerasOrder(graph);
    group.list(
      'layer_names',
      layers.map(({ path }) => kerasName(path)),
    );
    for (const layer of layers) writeLayer(group.group(kerasName(layer.path)), layer, weights);
    group.group('top_level_model_weights').list('weight_names', []);
  });
}

function writeLayer(group: GroupWriter, layer: Layer, weights: Weights): void {
  const name = kerasName(layer.path);
  const arrays = arraysOf(layer, weights);
  const hasSampleCount = layer.kind === 'Normalization' && arrays.length > 0;
  const names = [...arrays.map(([weightName]) => weightName), ...(hasSampleCount ? ['count'] : [])];
  group.list(
    'weight_names',
    names.map((weightName) => `${name}/${weightName}:0`),
  );
  if (names.length === 0) return;
  const inner = group.group(name);
  for (const [weightName, tensor] of arrays) inner.array(`${weightName}:0`, tensor);
  if (hasSampleCount) inner.count('count:0', 0);
}

/** The layer's arrays with their short names, such as `kernel`, in Keras' order. */
export function arraysOf(layer: Layer, weights: Weights): [name: string, tensor: Tensor][] {
  return layer.weights.map(({ name }) => {
    const tensor = weights.get(name);
    invariant(tensor !== undefined, `no value for ${name}`);
    return [lastName(name), tensor];
  });
}

function writeStringAttributes(group: GroupWriter, texts: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(texts)) group.text(name, text);
}
