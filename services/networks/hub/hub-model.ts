// Opens `hf:OWNER/NAME[@REVISION]`: a pretrained network from the Hugging Face hub, with its classifier, its
// preprocessing and the digests of all files taken from there.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { requireFinite } from '@thaw/common/model/weights/finite-weights.ts';
import type { PretrainedFiles } from '@thaw/common/results/report.ts';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import type { SnapshotFile } from '@thaw/fetching/hub/fetch-hub-file.ts';
import { parseHubName } from '@thaw/fetching/hub/hub-name.ts';
import { openSnapshot, type Snapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import { digestOfNetwork } from '../builtin/builtin-model.ts';
import { isTorchCounter } from '../builtin/torch-layers.ts';
import { matchLayers } from '../keras/match-layers.ts';
import { lastName } from '../keras/stored-layer.ts';
import { classifierCut } from '../sources/classifier-cut.ts';
import { readModelFile, readModelJson } from '../sources/model-file.ts';
import type { ModelSource, OpenOptions } from '../sources/model-source.ts';
import { openTransformer } from '../transformers/open-transformer.ts';
import { hubNetwork } from './hub-network.ts';
import { openHubOnnx } from './hub-onnx.ts';
import { scaledOtherwise } from './picture-processor.ts';

/** Files of a model for pictures; the second may be missing. */
const [configName, processorName, weightsName] = [
  'config.json',
  'preprocessor_config.json',
  'model.safetensors',
] as const;
/** All files that may be read of a model; a model for texts also has a tokenizer. */
export const hubModelFiles: readonly string[] = [
  configName,
  processorName,
  'video_preprocessor_config.json',
  weightsName,
  'tokenizer.json',
  'tokenizer_config.json',
  'chat_template.jinja',
  'generation_config.json',
  'vocab.txt',
];

/**
 * Opens a model of the hub. Throws JobInvalid, SetupMissing, SourceNotFound, NotSupported, ModelInvalid or
 * StorageFailed.
 */
export async function openHubModel(
  source: string,
  { inputShape = [], frames, arePairs, isChat, ...options }: OpenOptions & { readonly cacheDirectory: string },
): Promise<ModelSource> {
  const snapshot = await openSnapshot(source, options);
  const { repository, warning } = snapshot;
  const what = `spec.model.source: hf:${repository}`;
  const { file: onnx } = parseHubName(source);
  if (onnx !== undefined) {
    const { files, ...model } = await openHubOnnx(snapshot, onnx, inputShape);
    return { ...model, origin: originOf(snapshot, onnx), pretrained: filesOf(snapshot, files) };
  }
  const config = await required(snapshot, configName, what);
  const { cacheDirectory } = options;
  const transformer = await openTransformer((name) => snapshot.fetch(name), {
    what,
    inputShape,
    frames,
    arePairs,
    isChat,
    cacheDirectory,
  });
  if (transformer) {
    const { files, warnings: ofNetwork = [], ...model } = transformer;
    const warnings = [...(warning === null ? [] : [warning]), ...ofNetwork];
    const pretrained = filesOf(snapshot, files);
    return { ...model, origin: originOf(snapshot), pretrained, ...(warnings.length > 0 && { warnings }) };
  }
  const processor = await snapshot.fetch(processorName);
  const network = hubNetwork(
    await readModelJson(config.file),
    processor && (await readModelJson(processor.file)),
    what,
  );
  const file = await required(snapshot, weightsName, what);
  const { kind, size, classes, preprocessing, interpolation } = network;
  const [height = size, width = size] = inputShape.slice(-3);
  const graph = network.build({ height, width, classes });
  const tensors = readFloatTensors(await readModelFile(file.file, what), what, isTorchCounter);
  for (const [name, { data }] of tensors) requireFinite(data, `${what}: ${name}`);
  const weights = matchLayers(graph, network.layers(tensors, what), what);
  const names = graph.layers.map(({ path }) => lastName(path));
  const timmModules = new Map(names.map((name) => [name, network.moduleOf(name)]));
  const warnings = [...(warning === null ? [] : [warning]), ...scaledOtherwise(`hf:${repository}`, interpolation)];
  return {
    graph,
    weights,
    digest: digestOfNetwork(graph, weights),
    preprocessing,
    defaultCut: classifierCut(graph),
    ...(network.isOfTimm && { timmModules }),
    origin: originOf(snapshot, kind),
    pretrained: filesOf(snapshot, [config, processor, file]),
    ...(warnings.length > 0 && { warnings }),
  };
}

async function required(snapshot: Snapshot, name: string, what: string): Promise<SnapshotFile> {
  const file = await snapshot.fetch(name);
  if (file) return file;
  throw new ThawError(
    'NotSupported',
    `${what}: found no ${name} at commit ${snapshot.commit}; expected a model with one, or a file of ONNX as hf:OWNER/NAME/FILE.onnx`,
  );
}

function filesOf({ repository, commit, licence }: Snapshot, files: readonly (SnapshotFile | null)[]): PretrainedFiles {
  const taken = files.flatMap((file) => (file ? [{ name: file.name, sha256: file.sha256 }] : []));
  return { source: `hf:${repository}`, commit, licence, files: taken };
}

/** Says where the model comes from, in a sentence. */
function originOf({ repository, commit, licence }: Snapshot, kind?: string): string {
  const facts = [...(kind === undefined ? [] : [kind]), licence ? `licence ${licence}` : 'the hub names no licence'];
  return `${repository} of the Hugging Face hub (${facts.join(', ')}), commit ${commit}`;
}
