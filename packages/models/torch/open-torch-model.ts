// Opens a timm or transformers image model from a folder or the Hugging Face Hub.

import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import { readImageProcessor } from '../hub/image-processor.ts';
import { digestOfModel } from '../sources/model-digest.ts';
import { readModelJson } from '../sources/model-file.ts';
import type { ModelSource } from '../sources/model-source.ts';
import type { FetchFile, TransformerOptions } from '../transformers/model-files.ts';
import { readTensors } from '../transformers/read-tensors.ts';
import { readTorchConfig } from './read-config.ts';
import { isTorchBuffer, readTorchWeights, torchModules } from './torch-weights.ts';

interface Opened<File> extends ModelSource {
  /** The name of the architecture. */
  readonly kind: string;
  readonly files: readonly File[];
}

/** Opens the model that `config`, its config.json, describes. Throws NotSupported, JobInvalid or ModelInvalid. */
export async function openTorchModel<File extends { readonly file: string }>(
  config: File,
  fetch: FetchFile<File>,
  options: TransformerOptions,
): Promise<Opened<File>> {
  const { what, inputShape = [] } = options;
  const { build, kind, classes, processor, prefix } = readTorchConfig(await readModelJson(config.file), what);
  const file = await fetch('preprocessor_config.json');
  const { size, preprocessing } =
    processor ?? readImageProcessor(file && (await readModelJson(file.file)), `${what}: preprocessor_config.json`);
  const [height = size, width = size] = inputShape.slice(-3);
  // Reject an unsupported image size before the weights are downloaded.
  const backbone = build({ height, width });
  const read = await readTensors(fetch, options, (name) => isTorchBuffer(name) || backbone.unused?.test(name) === true);
  const tensors = prefix === undefined ? read.tensors : withPrefix(read.tensors, prefix);
  const isClassifier =
    prefix === undefined ? classes > 0 : [...tensors.keys()].some((name) => !name.startsWith(prefix));
  const withClassifier = build({ height, width, classes: Math.max(1, classes) });
  const built = isClassifier ? withClassifier : backbone;
  const weights = readTorchWeights(built, tensors, what);
  return {
    graph: built.graph,
    weights,
    digest: digestOfModel(built.graph, weights, weightDigestCache(options)),
    preprocessing,
    defaultCut: built.cut,
    torchModules: torchModules(withClassifier),
    origin: `the ${kind} model ${what}`,
    kind,
    files: [config, ...(file ? [file] : []), ...read.files],
  };
}

/** Adds the base model prefix, which files saved without a head omit. */
function withPrefix(tensors: Weights, prefix: string): Weights {
  if ([...tensors.keys()].some((name) => name.startsWith(prefix))) return tensors;
  return new Map([...tensors].map(([name, tensor]) => [prefix + name, tensor]));
}
