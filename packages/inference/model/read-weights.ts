// Reads a trained model's weights from any export format and keys them by graph name. safetensors files use those
// names; the names in TensorFlow.js and Keras files are mapped back through the graph.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { openSafetensors } from '@thaw/common/tensors/safetensors-file.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import { detrConfig } from '@thaw/models/detr/detr-config.ts';
import { readDetrWeights } from '@thaw/models/detr/detr-files.ts';
import { readKerasWeights } from '@thaw/models/keras/keras-file.ts';
import { decodeWeights } from '@thaw/models/keras/weights-manifest.ts';
import { weightsFileName } from '@thaw/models/keras/write-layers-model.ts';
import { transformerFacts } from '@thaw/models/transformers/read-config.ts';
import { transformerWeights } from '@thaw/models/transformers/read-weights.ts';
import { readJsonFile, readResultFile } from '@thaw/results/read-json-file.ts';
import type { ResultFiles } from '@thaw/results/result-files.ts';
import { z } from 'zod';

const problemsShownMax = 3;

const modelJsonSchema = z.object({
  weightsManifest: z
    .array(
      z.object({
        paths: z.array(z.literal(weightsFileName)).length(1),
        weights: z.array(
          z.object({ name: z.string(), shape: z.array(z.int().nonnegative()), dtype: z.literal('float32') }),
        ),
      }),
    )
    .length(1),
});

export interface ReadWeights {
  readonly weights: Weights;
  /** The file that the weights are from. */
  readonly file: string;
}

/** Reads the weights. Throws SourceNotFound or ModelInvalid. */
export async function readWeights(files: ResultFiles, graph: Graph): Promise<ReadWeights> {
  const weights = await readOriginWeights(files, graph);
  if (weights) return { weights, file: files.safetensors };
  if (await pathExists(files.safetensors)) {
    const tensors = openSafetensors(files.safetensors, files.safetensors);
    return { weights: inGraphOrder(graph, tensors, (name) => name, files.safetensors), file: files.safetensors };
  }
  if (await pathExists(files.modelJson)) return readLayersModelWeights(files, graph);
  for (const file of [files.kerasArchive, files.kerasH5]) {
    if (await pathExists(file)) return readKerasFile(file, graph);
  }
  const formats = [files.safetensors, files.modelJson, files.kerasArchive, files.kerasH5];
  throw new ThawError(
    'SourceNotFound',
    `${files.modelFolder}: found none of ${formats.map((file) => path.basename(file)).join(', ')}; ` +
      'expected the weights in one of them',
  );
}

/** Reads weights stored under their transformers names. Returns null if they use Thaw's own names. */
async function readOriginWeights(files: ResultFiles, graph: Graph): Promise<Weights | null> {
  const { safetensors: what, transformersConfig: file } = files;
  if (!(await pathExists(what)) || !(await pathExists(file))) return null;
  const config = await readJsonFile(file, z.looseObject({}));
  const detr = detrConfig(config, file);
  if (detr) return readDetrWeights(what, graph, detr);
  const facts = transformerFacts(config, file);
  return facts && transformerWeights(graph, { facts, tensors: openSafetensors(what, what), what });
}

async function readLayersModelWeights(files: ResultFiles, graph: Graph): Promise<ReadWeights> {
  const file = path.join(files.modelFolder, weightsFileName);
  const { weightsManifest } = await readJsonFile(files.modelJson, modelJsonSchema);
  const specs = weightsManifest.flatMap(({ weights }) => weights);
  const stored = decodeWeights(specs, await readResultFile(file), file);
  const layerOf = new Map(graph.layers.flatMap((layer) => layer.weights.map(({ name }) => [name, layer.path])));
  const keyOf = (name: string): string => {
    const layer = layerOf.get(name) ?? '';
    return `${kerasName(layer)}${name.slice(layer.length)}`;
  };
  return { weights: inGraphOrder(graph, stored, keyOf, file), file };
}

/**
 * Reads a Keras file, which lists a layer's arrays in graph order. A Normalization layer also stores a sample count.
 */
async function readKerasFile(file: string, graph: Graph): Promise<ReadWeights> {
  const { layers } = await readKerasWeights(file);
  const specsOf = new Map(graph.layers.map((layer) => [kerasName(layer.path), layer]));
  const stored = new Map<string, Tensor>();
  for (const { name, location, arrays } of layers) {
    const { kind = '', weights = [] } = specsOf.get(name ?? '') ?? {};
    for (const [index, array] of arrays.entries()) {
      if (kind === 'Normalization' && index === weights.length) continue;
      stored.set(weights[index]?.name ?? `${name ?? location}/${array.name}`, array.tensor);
    }
  }
  return { weights: inGraphOrder(graph, stored, (name) => name, file), file };
}

/** Returns the weights by graph name. Throws for missing, misshapen or extra tensors. */
function inGraphOrder(graph: Graph, stored: Weights, keyOf: (name: string) => string, file: string): Weights {
  const weights = new Map<string, Tensor>();
  const problems: string[] = [];
  const used = new Set<string>();
  for (const { name, shape } of graph.layers.flatMap((layer) => layer.weights)) {
    const key = keyOf(name);
    const tensor = stored.get(key);
    used.add(key);
    if (tensor?.shape.join() === shape.join()) weights.set(name, tensor);
    else problems.push(`${key}: found ${tensor ? `shape [${tensor.shape}]` : 'nothing'}; expected shape [${shape}]`);
  }
  for (const key of stored.keys()) if (!used.has(key)) problems.push(`${key}: unexpected tensor`);
  if (problems.length === 0) return weights;
  throw new ThawError('ModelInvalid', `${file}: ${listText(problems, problemsShownMax, '; ')}`);
}
