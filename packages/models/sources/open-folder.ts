// Opens `file:FOLDER`: a timm or transformers model, or an output folder of `thaw run` without a layers-model.

import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { floatsOf, readSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { storedFeaturesOf } from '@thaw/graph/stored-features.ts';
import { matchWeights } from '@thaw/graph/weights/match-weights.ts';
import { readGraph } from '@thaw/results/read-graph.ts';
import { lastName } from '../keras/stored-layer.ts';
import { openTorchModel } from '../torch/open-torch-model.ts';
import { openTransformer } from '../transformers/open-transformer.ts';
import { digestOfModel } from './model-digest.ts';
import { parseModelJson, readModelFile } from './model-file.ts';
import type { ModelSource, OpenOptions } from './model-source.ts';
import { thawMetadata } from './thaw-metadata.ts';

/** Opens the folder's model; null for a source of another kind. */
export async function openFolder(source: string, options: OpenOptions): Promise<ModelSource | null> {
  if (!source.startsWith('file:')) return null;
  const folder = await modelFolder(path.resolve(options.baseDirectory, source.slice('file:'.length)));
  if (folder === null) return null;
  const fetch = async (name: string) =>
    (await pathExists(path.join(folder, name))) ? { file: path.join(folder, name) } : null;
  const openOptions = { ...options, what: source };
  const config = await fetch('config.json');
  const transformer = await openTransformer(fetch, openOptions);
  if (!transformer && (await fetch('model.json'))) return null;
  if (!transformer && (!config || (await fetch('graph.json')))) return openTrainedSource(folder, source);
  const { files: _files, ...model } =
    transformer ?? (await openTorchModel(config as { file: string }, fetch, openOptions));
  return model;
}

/** The files that openFolder() may read, for a copy elsewhere; null where the folder is of another kind. */
export async function folderFiles(given: string): Promise<string[] | null> {
  const folder = await modelFolder(given);
  if (folder === null || (await pathExists(path.join(folder, 'model.json')))) return null;
  const names = (await readdir(folder)).filter((name) => /\.(json|safetensors|jinja|txt)$/.test(name));
  return names.sort().map((name) => path.join(folder, name));
}

/** Returns the paths of graph.json and model.safetensors in an output folder or model folder, if it has both. */
export async function nativeFiles(given: string): Promise<string[]> {
  const folder = await modelFolder(given);
  const files = folder === null ? [] : ['graph.json', 'model.safetensors'].map((name) => path.join(folder, name));
  return (await Promise.all(files.map(pathExists))).every(Boolean) ? files : [];
}

/**
 * Returns the model as Thaw trained it, if the folder of a layers-model has that too and the job keeps its input shape. The
 * export replaces some layers by equivalent ones, which would change the cache keys of its features.
 */
export async function nativeModel(source: string, exported: Graph, { baseDirectory }: OpenOptions) {
  const [file] = source.startsWith('file:')
    ? await nativeFiles(path.resolve(baseDirectory, source.slice('file:'.length)))
    : [];
  if (file === undefined || inputShapeOf(exported).length < 3) return null;
  const { graph, weights } = await openTrainedSource(path.dirname(file), source);
  return inputShapeOf(graph).join() === inputShapeOf(exported).join() ? { graph, weights } : null;
}

/** Finds the model's files: in the given folder, or in the `model` subfolder that `thaw run` writes. */
async function modelFolder(given: string): Promise<string | null> {
  for (const folder of [given, path.join(given, 'model')]) {
    const isThere = (name: string): Promise<boolean> => pathExists(path.join(folder, name));
    if ((await isThere('config.json')) || ((await isThere('graph.json')) && (await isThere('model.safetensors'))))
      return folder;
  }
  return null;
}

/**
 * Opens a model that `thaw run` stored as graph.json and model.safetensors. Its head becomes part of the backbone.
 * `what` names it in messages. Throws SourceNotFound, NotSupported or ModelInvalid.
 */
async function openTrainedSource(folder: string, what: string): Promise<ModelSource> {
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
    usualFeatures: storedFeaturesOf(trained),
    ...settings,
  };
}
