// Opens a job's pretrained model: a Keras file, ONNX file or tfjs layers-model (`file:`, `http(s):`, `s3:`), `hf:`
// (Hugging Face Hub), `example:` (from an npm package) or `builtin:` (a built-in architecture).

import { createHash } from 'node:crypto';
import type { Digest } from '@thaw/common/data/digest.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { isHubSource, sourceOfPage } from '@thaw/fetching/hub/hub-name.ts';
import { isRemote } from '@thaw/fetching/source-url.ts';
import { withChannelOrder } from '@thaw/graph/weights/channel-order.ts';
import { matchWeights } from '@thaw/graph/weights/match-weights.ts';
import { openBuiltinModel } from '../builtin/builtin-model.ts';
import { openHubModel } from '../hub/hub-model.ts';
import { isKerasFile, readKerasModel } from '../keras/keras-file.ts';
import { type ReadModel, readLayersModel } from '../keras/layers-model.ts';
import { readLayersModelFile } from '../keras/layers-model-file.ts';
import { matchLayers } from '../keras/match-layers.ts';
import type { RawLayersModel } from '../keras/raw-layers-model.ts';
import { decodeWeights } from '../keras/weights-manifest.ts';
import { isOnnxSource, openOnnxSource } from '../onnx/reading/onnx-source.ts';
import { classifierCut } from './classifier-cut.ts';
import { readExampleModel } from './example-model.ts';
import { fetchSource } from './fetch-source.ts';
import type { ModelSource, OpenOptions } from './model-source.ts';
import { nativeModel, openFolder } from './open-folder.ts';

/** Throws SourceNotFound, ModelInvalid or NotSupported. */
export async function openModelSource(named: string, options: OpenOptions): Promise<ModelSource> {
  const source = sourceOfPage(named);
  if (source.startsWith('builtin:')) return openBuiltinModel(source.slice('builtin:'.length), options);
  if (isHubSource(source)) return openHubModel(source, { ...options, cacheDirectory: cacheOf(options) });
  if (isOnnxSource(source)) return openOnnxSource(source, options);
  if (isRemote(source)) return openRemote(source, options);
  if (isKerasFile(source)) return openKerasFile(source.slice('file:'.length), options);
  const folderModel = await openFolder(source, options);
  if (folderModel) return folderModel;
  const raw = await readSource(source, options);
  const read = readLayersModel(raw.topology, { prefix: 'backbone', inputShape: options.inputShape });
  const stored = decodeWeights(raw.weightSpecs, raw.weightBytes, raw.weightsName);
  const model = modelOf(read, matchWeights(read.graph, stored, raw.weightsName));
  return {
    ...model,
    ...(await nativeModel(source, model.graph, options)),
    digest: digestOfLayersModel(raw),
    defaultCut: raw.cut ?? classifierCut(model.graph),
    origin: raw.origin,
    ...(raw.preprocessing && { preprocessing: raw.preprocessing }),
    ...(raw.labels && { labels: raw.labels }),
  };
}

async function openRemote(source: string, options: OpenOptions): Promise<ModelSource> {
  const { s3, fetching } = options;
  const { file, shown, warning } = await fetchSource(source, { cacheDirectory: cacheOf(options), s3, fetching });
  const model = await openModelSource(`file:${file}`, options);
  const warnings = [...(model.warnings ?? []), ...(warning === null ? [] : [warning])];
  const origin = isKerasFile(`file:${file}`) ? `${model.origin}, from ${shown}` : `the tfjs layers-model ${shown}`;
  return { ...model, origin, ...(warnings.length > 0 && { warnings }) };
}

function cacheOf({ cacheDirectory }: OpenOptions): string {
  invariant(cacheDirectory !== undefined, 'downloads need a cache folder');
  return cacheDirectory;
}

async function openKerasFile(location: string, { baseDirectory, inputShape }: OpenOptions): Promise<ModelSource> {
  const { topology, layers, metadata, digest, what } = await readKerasModel(location, baseDirectory);
  const read = readLayersModel(topology, { prefix: 'backbone', inputShape });
  const model = modelOf(read, matchLayers(read.graph, layers, what));
  return {
    ...model,
    digest,
    defaultCut: metadata.cut ?? classifierCut(model.graph),
    modelName: modelNameOf(topology),
    origin: `the Keras model ${what}`,
    ...(metadata.preprocessing && { preprocessing: metadata.preprocessing }),
    ...(metadata.labels && { labels: metadata.labels }),
  };
}

function modelOf(
  { graph, skipped, channelOrders }: ReadModel,
  weights: Weights,
): Pick<ModelSource, 'graph' | 'weights' | 'warnings'> {
  const model = channelOrders.reduce(withChannelOrder, { graph, weights });
  if (skipped.length === 0) return model;
  const names = skipped.map((name) => name.replace(/^backbone\//, '')).join(', ');
  const warning = `the model's training-only layers are skipped (${names}); use data.augment for augmentation`;
  return { ...model, warnings: [warning] };
}

function modelNameOf(topology: object): string | undefined {
  const { config } = topology as { config?: { name?: unknown } };
  return typeof config?.name === 'string' ? config.name : undefined;
}

async function readSource(source: string, options: OpenOptions): Promise<RawLayersModel> {
  const scheme = /^([a-zA-Z0-9]+):/.exec(source)?.[1];
  const rest = source.slice((scheme?.length ?? 0) + 1);
  switch (scheme) {
    case 'file':
      return readLayersModelFile(rest, options.baseDirectory);
    case 'example':
      return readExampleModel(rest, { ...options, cacheDirectory: cacheOf(options) });
    default:
      throw new ThawError(
        'JobInvalid',
        `spec.model.source: found "${source}"; expected file:PATH, https://HOST/FILE, s3://BUCKET/KEY, hf:OWNER/NAME, example:NAME or builtin:NAME`,
      );
  }
}

/** Includes the weight manifest, which has the weights' order, types and quantization scales. */
function digestOfLayersModel({ topology, weightSpecs, weightBytes }: RawLayersModel): Digest {
  const hash = createHash('sha256')
    .update(JSON.stringify([topology, weightSpecs]))
    .update(weightBytes);
  return `sha256:${hash.digest('hex')}`;
}
