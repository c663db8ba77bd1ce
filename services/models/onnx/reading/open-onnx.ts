// Opens a file of ONNX as a pretrained network. Whatever can be refused by names and shapes is refused before any weight
// is read, and before files with weights are fetched.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { readModelFile } from '../../sources/model-file.ts';
import type { ModelSource } from '../../sources/model-source.ts';
import { digestOfNetwork } from '../../sources/network-digest.ts';
import { withFeatures } from './features.ts';
import { decodeModel, type OnnxModel } from './onnx-model.ts';
import { requireOperations } from './operations/operations.ts';
import { type PictureInput, pictureInput } from './picture-input.ts';
import { statedFacts } from './stated-facts.ts';
import { dataFileNames } from './stored-tensors.ts';
import { type Translated, type TranslateOptions, translate } from './translate.ts';

/** Where a file of ONNX lies, with what belongs to it. All paths are of this machine. */
export interface OnnxPlace {
  /** What errors call the file. */
  readonly what: string;
  readonly file: string;
  /** Finds a file with weights by its name. */
  beside(name: string): Promise<string>;
  /** Finds the model's preprocessor_config.json; null where it has none. */
  processor(): Promise<string | null>;
}

export type OnnxNetwork = Omit<ModelSource, 'origin' | 'warnings'> & { readonly warnings: readonly string[] };

/** `inputShape`: the shape of a sample, where the job names it. Throws SourceNotFound, ModelInvalid or NotSupported. */
export async function openOnnx(place: OnnxPlace, inputShape: readonly number[] = []): Promise<OnnxNetwork> {
  const { what } = place;
  const model = decodeModel(await readModelFile(place.file, what), what);
  const input = pictureInput(model, what);
  requireOperations(model, what);
  const { size: statedSize, ...stated } = await statedFacts(model, place);
  const [height, width] = inputShape.length >= 3 ? inputShape.slice(-3) : (input.size ?? [statedSize, statedSize]);
  if (height === undefined || width === undefined) {
    const found = `found that the input ${input.name} takes pictures of any size`;
    const expected = 'model.input.size, or --size, with the size that the network was trained at';
    throw new ThawError('NotSupported', `${what}: ${found}; expected ${expected}`);
  }
  const files = new Map<string, Uint8Array>();
  for (const name of dataFileNames(model, what)) {
    files.set(name, await readModelFile(await place.beside(name), `${what}: ${name}, which has its weights,`));
  }
  const translated = translateFile(model, { input, size: [height, width], files }, what);
  const { graph, defaultCut } = withFeatures(translated.graph);
  const { weights } = translated;
  // PyTorch's networks mostly want the same pixels, which a job is told when it does not say any.
  const modelName = model.producer === 'pytorch' ? 'a network of PyTorch' : undefined;
  return { ...stated, graph, weights, defaultCut, modelName, digest: digestOfNetwork(graph, weights) };
}

function translateFile(model: OnnxModel, options: TranslateOptions, what: string): Translated {
  try {
    return translate(model, options);
  } catch (cause) {
    if (!(cause instanceof ThawError)) throw cause;
    throw new ThawError(cause.code, `${what}: ${cause.message}${sizeAdvice(options.input, options.size)}`, { cause });
  }
}

function sizeAdvice({ size: own }: PictureInput, size: readonly number[]): string {
  if (!own || own.join() === size.join()) return '';
  return `. The file was exported for pictures of ${own.join(' x ')}; leave model.input.size out`;
}
