// Reads a tfjs layers-model from disk: model.json (given directly, by its folder or by a Thaw output folder) and the
// weight shards that it lists. A model written by Thaw also records its preprocessing and where its head starts.

import { stat } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { readModelFile, readModelJson } from '../sources/model-file.ts';
import { type ThawMetadata, thawMetadata } from '../sources/thaw-metadata.ts';
import type { RawLayersModel } from './raw-layers-model.ts';
import type { StoredWeight } from './weights-manifest.ts';

/** Maximum total size of a model's weight files, which must fit in one array. */
const weightBytesMax = 2 ** 32 - 1;

interface ManifestGroup {
  readonly paths: readonly string[];
  readonly weights: readonly StoredWeight[];
}

export async function readLayersModelFile(location: string, baseDirectory: string): Promise<RawLayersModel> {
  refuseByName(location);
  const file = await modelJsonAt(path.resolve(baseDirectory, location), location);
  const { modelTopology, weightsManifest, ...metadata } = modelOf(await readModelJson(file), file);
  const names = pathsOf(weightsManifest);
  const shards = await readShards(path.dirname(file), names);
  return {
    topology: modelTopology,
    weightSpecs: weightsManifest.flatMap(({ weights }) => weights),
    weightBytes: Buffer.concat(shards),
    weightsName: names.map((name) => path.join(path.dirname(file), name)).join(', '),
    origin: `${path.basename(path.dirname(file))}/${path.basename(file)}`,
    ...metadata,
  };
}

/** Returns the paths of the model.json at `resolved` and of its weight files. Throws if model.json cannot be read. */
export async function layersModelFiles(resolved: string, asWritten: string): Promise<string[]> {
  const file = await modelJsonAt(resolved, asWritten);
  const shards = await weightFileNames(file);
  return [file, ...shards.map((name) => path.resolve(path.dirname(file), name))];
}

/** Returns the weight file names listed in a model.json. Throws ModelInvalid if it is not a layers-model. */
export async function weightFileNames(file: string): Promise<readonly string[]> {
  return pathsOf(modelOf(await readModelJson(file), file).weightsManifest);
}

function pathsOf(groups: readonly ManifestGroup[]): string[] {
  return groups.flatMap(({ paths }) => paths);
}

interface ModelJson extends ThawMetadata {
  readonly modelTopology: unknown;
  readonly weightsManifest: readonly ManifestGroup[];
}

function modelOf(parsed: unknown, file: string): ModelJson {
  const { format, generatedBy, modelTopology, weightsManifest, userDefinedMetadata } = (parsed ?? {}) as Partial<
    ModelJson & Record<'format' | 'generatedBy' | 'userDefinedMetadata', unknown>
  >;
  if (format === 'graph-model') {
    throw new ThawError(
      'NotSupported',
      `${file}: found a tfjs graph-model, which cannot be trained; expected a layers-model`,
    );
  }
  const isGroup = (group: Partial<ManifestGroup> | null): boolean =>
    Array.isArray(group?.weights) &&
    Array.isArray(group.paths) &&
    group.paths.every((name) => typeof name === 'string');
  if (modelTopology && Array.isArray(weightsManifest) && weightsManifest.every(isGroup)) {
    const metadata = generatedBy === 'thaw' ? thawMetadata(userDefinedMetadata, `${file}: userDefinedMetadata`) : {};
    return { modelTopology, weightsManifest, ...metadata };
  }
  throw new ThawError(
    'ModelInvalid',
    `${file}: found no modelTopology and weightsManifest (groups of paths and weights); expected a tfjs layers-model`,
  );
}

async function modelJsonAt(resolved: string, asWritten: string): Promise<string> {
  const found = await stat(resolved).catch(() => null);
  if (!found) {
    throw new ThawError(
      'SourceNotFound',
      `spec.model.source: file:${asWritten} does not exist (resolved to ${resolved})`,
    );
  }
  if (found.isDirectory()) return modelJsonIn(resolved);
  if (resolved.endsWith('.json')) return resolved;
  throw new ThawError(
    'NotSupported',
    `spec.model.source: "${asWritten}" is not supported yet; use a tfjs layers-model (model.json or its folder)`,
  );
}

/** Finds model.json in the folder itself, or in `model`, where `thaw run` writes it. */
async function modelJsonIn(folder: string): Promise<string> {
  const candidates = ['model.json', path.join('model', 'model.json')].map((candidate) => path.join(folder, candidate));
  for (const candidate of candidates) if (await stat(candidate).catch(() => null)) return candidate;
  throw new ThawError(
    'SourceNotFound',
    `${folder}: found neither model.json nor model/model.json; expected a tfjs layers-model or the output folder of \`thaw run\``,
  );
}

/** Reads the weight files one at a time, so that an oversized model is rejected before it is fully loaded. */
async function readShards(directory: string, names: readonly string[]): Promise<readonly Uint8Array[]> {
  const shards: Uint8Array[] = [];
  let bytes = 0;
  for (const name of names) {
    const shard = await readShard(directory, name);
    bytes += shard.length;
    if (bytes > weightBytesMax) {
      throw new ThawError(
        'ModelInvalid',
        `the weight files in ${directory}: found over ${weightBytesMax} bytes; expected fewer`,
      );
    }
    shards.push(shard);
  }
  return shards;
}

/** Reads a weight file from the folder of model.json. Rejects paths outside that folder. */
async function readShard(directory: string, name: string): Promise<Uint8Array> {
  const file = path.resolve(directory, name);
  if (!file.startsWith(directory + path.sep)) {
    throw new ThawError('ModelInvalid', `weight file "${name}" is outside the model's folder ${directory}`);
  }
  return readModelFile(file, `the model's weight file ${file}`);
}

/** Throws NotSupported, with an alternative, if the extension is that of a common format that Thaw cannot open. */
export function refuseByName(location: string): void {
  const refusal = refusals.find(([ending]) => ending.test(location))?.[1];
  if (refusal !== undefined) throw new ThawError('NotSupported', `spec.model.source: file:${location}: ${refusal}`);
}

const refusals: readonly (readonly [ending: RegExp, message: string])[] = [
  [
    /\.(pt|pth|bin|ckpt|pkl)$/i,
    'found a PyTorch pickle, which can run code when loaded; convert it to safetensors in Python: ' +
      'safetensors.torch.save_file(torch.load(FILE, weights_only=True), "model.safetensors")',
  ],
  [
    /\.safetensors$/i,
    'found weights without an architecture; set model.source to builtin:NAME and model.weights.source to this file',
  ],
];
