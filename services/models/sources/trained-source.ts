// Opens a model trained by `thaw run` from graph.json and model.safetensors, for models that no other layer-based
// format can store. The trained head becomes part of the backbone, as it does for a layers-model.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { floatsOf, readSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { matchWeights } from '@thaw/graph/weights/match-weights.ts';
import { readGraph } from '@thaw/results/read-graph.ts';
import { lastName } from '../keras/stored-layer.ts';
import { digestOfModel } from './model-digest.ts';
import { parseModelJson, readModelFile } from './model-file.ts';
import type { ModelSource } from './model-source.ts';
import { thawMetadata } from './thaw-metadata.ts';

/** Opens the model in `folder`; `what` names it in messages. Throws SourceNotFound, NotSupported or ModelInvalid. */
export async function openTrainedSource(folder: string, what: string): Promise<ModelSource> {
  const trained = await readGraph(path.join(folder, 'graph.json'));
  if (inputShapeOf(trained).length < 3) {
    const found = 'found a text model with a head that transformers does not support';
    throw new ThawError('NotSupported', `spec.model.source: ${what}: ${found}; expected a model with a config.json`);
  }
  const inBackbone = (layer: string): string => `backbone/${kerasName(layer)}`;
  const layers = new Map<string, Layer>();
  for (const { path: layer, kind, config, inputs } of trained.layers) {
    addLayer(layers, { path: inBackbone(layer), kind, config, inputs: inputs.map(inBackbone) });
  }
  const graph = {
    ...trained,
    layers: [...layers.values()],
    input: inBackbone(trained.input),
    output: inBackbone(trained.output),
  };
  const file = path.join(folder, 'model.safetensors');
  const { tensors, metadata } = readSafetensors(await readModelFile(file, file), file, { isOwned: true });
  const stored = [...floatsOf(tensors, file)].map(
    ([name, tensor]) => [`${kerasName(path.posix.dirname(name))}/${lastName(name)}`, tensor] as const,
  );
  const weights = matchWeights(graph, new Map(stored), file);
  const metadataEntries = Object.entries(metadata).map(([key, text]) => [key, parseModelJson(text, `${file}: ${key}`)]);
  const { cut = lastName(graph.output), ...settings } = thawMetadata(Object.fromEntries(metadataEntries), file);
  return {
    graph,
    weights,
    digest: digestOfModel(graph, weights),
    defaultCut: cut,
    origin: `the trained model ${what}`,
    ...settings,
  };
}
