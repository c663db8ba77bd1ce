// Reads the `spec.model.weights` file and groups its weights by layer name. Any topology in the file is ignored.

import path from 'node:path';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { isRemote } from '@thaw/fetching/source-url.ts';
import { requireFinite } from '@thaw/graph/weights/finite-weights.ts';
import { isKerasFile, readKerasWeights } from '../keras/keras-file.ts';
import { readLayersModelFile } from '../keras/layers-model-file.ts';
import { lastName, type StoredLayer } from '../keras/stored-layer.ts';
import { decodeWeights } from '../keras/weights-manifest.ts';
import { exampleWeights } from '../sources/example-weights.ts';
import { fetchSource } from '../sources/fetch-source.ts';
import { readModelFile } from '../sources/model-file.ts';
import type { OpenOptions } from '../sources/model-source.ts';
import { isTorchBuffer } from '../torch/torch-weights.ts';

export interface StoredWeights {
  readonly layers: readonly StoredLayer[];
  /** Tensors with PyTorch names, set instead of `layers`: mapping them to layers requires the architecture. */
  readonly torch?: Weights;
  /** Warnings for the user, one sentence each. */
  readonly warnings?: readonly string[];
  /** Name of the file in error messages. */
  readonly what: string;
}

/** Reads weights from file:PATH, the web, S3 or example:NAME. Throws SourceNotFound or ModelInvalid. */
export async function readStoredWeights(source: string, locations: OpenOptions): Promise<StoredWeights> {
  const { baseDirectory, cacheDirectory, s3, fetching } = locations;
  const [, example] = /^example:(.*)$/.exec(source) ?? [];
  if (example !== undefined) {
    invariant(cacheDirectory !== undefined, 'examples are written to a cache folder');
    const file = await exampleWeights(example, cacheDirectory, fetching);
    return { ...(await readStoredWeights(`file:${file}`, locations)), what: source };
  }
  if (isRemote(source)) {
    invariant(cacheDirectory !== undefined, 'downloads need a cache folder');
    const { file, shown, warning } = await fetchSource(source, { cacheDirectory, s3, fetching });
    return { ...(await readStoredWeights(`file:${file}`, locations)), what: shown, warnings: warning ? [warning] : [] };
  }
  const location = source.replace(/^file:/, '');
  const file = path.resolve(baseDirectory, location);
  if (isKerasFile(source)) return readKerasWeights(file, location);
  if (file.endsWith('.safetensors')) {
    const bytes = await readModelFile(file, source);
    const tensors = readFloatTensors(bytes, location, isTorchBuffer);
    for (const [name, { data }] of tensors) requireFinite(data, `${location}: ${name}`);
    if (areTorchNames([...tensors.keys()])) return { layers: [], torch: unwrapped(tensors), what: location };
    return { layers: byLayer(tensors, location), what: location };
  }
  const { weightSpecs, weightBytes, weightsName } = await readLayersModelFile(location, baseDirectory);
  return { layers: byLayer(decodeWeights(weightSpecs, weightBytes, weightsName), location), what: location };
}

/** Whether these are PyTorch state_dict keys: dotted paths that end in a parameter or buffer name. */
export function areTorchNames(names: readonly string[]): boolean {
  return (
    names.length > 0 &&
    names.every((name) => /^[\w.]+\.(weight|bias|running_mean|running_var|num_batches_tracked)$/.test(name))
  );
}

/** Strips the `module.` prefix that DataParallel and DDP add to every name. */
function unwrapped(tensors: Weights): Weights {
  return new Map([...tensors].map(([name, tensor]) => [name.replace(/^module\./, ''), tensor]));
}

/**
 * Groups tensors named `layer/weight` by layer. In files written by Thaw, the `backbone/` prefix is stripped and
 * `head/` tensors are skipped.
 */
function byLayer(tensors: Weights, file: string): StoredLayer[] {
  const layers = new Map<string, StoredLayer['arrays'][number][]>();
  for (const [name, tensor] of tensors) {
    if (name.startsWith('head/')) continue;
    const layer = name.slice(0, Math.max(0, name.lastIndexOf('/'))).replace(/^backbone\//, '');
    layers.set(layer, [...(layers.get(layer) ?? []), { name: lastName(name), tensor }]);
  }
  return [...layers].map(([name, arrays]) => ({ name, kind: null, counter: 0, location: `${file}: ${name}`, arrays }));
}
