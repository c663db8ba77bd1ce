// Opens an ONNX file as a pretrained model. Checks that need only names and shapes run before any weights are read or
// external data is downloaded.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Model } from '@thaw/graph/weights/channel-order.ts';
import type { DeclaredSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { readImageProcessor, requireKnownProcessor } from '../../hub/image-processor.ts';
import { digestOfModel } from '../../sources/model-digest.ts';
import { parseModelJson, readModelFile, readModelJson } from '../../sources/model-file.ts';
import type { ModelSource } from '../../sources/model-source.ts';
import { thawMetadata } from '../../sources/thaw-metadata.ts';
import { withFeatures } from './features.ts';
import { type ImageInput, imageInput } from './image-input.ts';
import { decodeModel, type OnnxModel } from './onnx-model.ts';
import { requireOperations } from './operations/operations.ts';
import { dataFileNames } from './stored-tensors.ts';
import { type TranslateOptions, translate } from './translate.ts';

/** Location of an ONNX file and its companion files. All paths are local. */
export interface OnnxLocation {
  /** Name of the file in error messages. */
  readonly what: string;
  readonly file: string;
  /** Resolves the name of an external data file to its path. */
  dataFile(name: string): Promise<string>;
  /** Finds the model's preprocessor_config.json; null where it has none. */
  processor(): Promise<string | null>;
}

export type ImportedOnnxModel = Omit<ModelSource, 'origin' | 'warnings'> & { readonly warnings: readonly string[] };

interface OnnxPreprocessing {
  readonly preprocessing?: object;
  readonly labels?: readonly string[];
  /** Input image height and width. */
  readonly size?: number;
  readonly warnings: readonly string[];
}

/** `inputShape` is the sample shape, if the job sets it. Throws SourceNotFound, ModelInvalid or NotSupported. */
export async function openOnnx(location: OnnxLocation, inputShape: readonly number[] = []): Promise<ImportedOnnxModel> {
  const { what } = location;
  const model = decodeModel(await readModelFile(location.file, what), what);
  const input = imageInput(model, what);
  requireOperations(model, what);
  const { size: statedSize, ...stated } = await readOnnxPreprocessing(model, location);
  const [height, width] = inputShape.length >= 3 ? inputShape.slice(-3) : (input.size ?? [statedSize, statedSize]);
  if (height === undefined || width === undefined) {
    const found = `the input ${input.name} has a dynamic image size`;
    const expected = 'model.input.size (or --size) to the size that the model was trained at';
    throw new ThawError('NotSupported', `${what}: ${found}; set ${expected}`);
  }
  const files = new Map<string, Uint8Array>();
  for (const name of dataFileNames(model, what)) {
    files.set(name, await readModelFile(await location.dataFile(name), `${what}: external data file ${name}`));
  }
  const translated = translateFile(model, { input, size: [height, width], files }, what);
  const { graph, defaultCut } = withFeatures(translated.graph);
  const { weights } = translated;
  // Most PyTorch models share one pixel normalization. A job that sets no preprocessing gets a hint about it.
  const modelName = model.producer === 'pytorch' ? 'a PyTorch model' : undefined;
  return { ...stated, graph, weights, defaultCut, modelName, digest: digestOfModel(graph, weights) };
}

function translateFile(model: OnnxModel, options: TranslateOptions, what: string): Model {
  try {
    return translate(model, options);
  } catch (cause) {
    if (!(cause instanceof ThawError)) throw cause;
    throw new ThawError(cause.code, `${what}: ${cause.message}${sizeAdvice(options.input, options.size)}`, { cause });
  }
}

function sizeAdvice({ size: exportedSize }: ImageInput, size: readonly number[]): string {
  if (!exportedSize || exportedSize.join() === size.join()) return '';
  return `. The file was exported for ${exportedSize.join(' x ')} images; remove model.input.size`;
}

/**
 * Reads an ONNX model's image preprocessing, which is not part of its graph, from Thaw's export metadata or from a
 * preprocessor_config.json. Without either, the job must specify the preprocessing.
 */
export async function readOnnxPreprocessing(
  model: OnnxModel,
  { what, processor }: Pick<OnnxLocation, 'what' | 'processor'>,
): Promise<OnnxPreprocessing> {
  if (model.producer === 'thaw' && model.metadata.has('preprocessing')) return fromThawMetadata(model, what);
  const file = await processor();
  if (file === null) return { warnings: [] };
  try {
    const config = await readModelJson(file);
    requireKnownProcessor(config, 'preprocessor_config.json');
    return { ...readImageProcessor(config, 'preprocessor_config.json'), warnings: [] };
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code !== 'NotSupported') throw thrown;
    return { warnings: [`set the image preprocessing in model.input, because Thaw cannot use ${thrown.message}`] };
  }
}

function fromThawMetadata({ metadata }: OnnxModel, what: string): OnnxPreprocessing {
  const metadataEntries = ['preprocessing', 'labels'].flatMap((key) => {
    const text = metadata.get(key);
    return text === undefined ? [] : [[key, parseModelJson(text, `${what}: metadata.${key}`)]];
  });
  const { preprocessing, labels } = thawMetadata(Object.fromEntries(metadataEntries), `${what}: metadata`);
  return { preprocessing: inRgb(preprocessing as DeclaredSettings), ...(labels && { labels }), warnings: [] };
}

/** An exported file takes RGB input and reorders the channels itself if its model needs BGR. */
function inRgb(settings: DeclaredSettings): object {
  if (settings.channelOrder !== 'bgr') return settings;
  return { ...settings, channelOrder: 'rgb', mean: settings.mean.toReversed(), std: settings.std.toReversed() };
}
