// Opens a DETR model from a folder or the Hugging Face Hub.

import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import { readImageProcessor } from '../hub/image-processor.ts';
import { digestOfModel } from '../sources/model-digest.ts';
import { readModelJson } from '../sources/model-file.ts';
import type { ModelSource } from '../sources/model-source.ts';
import { isTorchBuffer, readTorchWeights } from '../torch/torch-weights.ts';
import type { FetchFile, TransformerOptions } from '../transformers/model-files.ts';
import { readTensors } from '../transformers/read-tensors.ts';
import type { DetrConfig } from './detr-config.ts';
import { detrGraph } from './detr-graph.ts';

/** Height and width in pixels if the caller requests none. DETR has no native input size. */
const defaultSize = 448;

/** Throws NotSupported or ModelInvalid. */
export async function openDetr<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
  config: DetrConfig,
  options: TransformerOptions,
): Promise<ModelSource & { readonly files: readonly File[] }> {
  const { what, inputShape = [] } = options;
  const file = await fetch('preprocessor_config.json');
  const processor = Object.assign({}, file && (await readModelJson(file.file)), { size: defaultSize });
  const { preprocessing } = readImageProcessor(processor, `${what}: preprocessor_config.json`);
  const [height = defaultSize, width = defaultSize] = inputShape.slice(-3);
  const built = detrGraph(config, { height, width }, 'backbone');
  const { tensors, files } = await readTensors(fetch, options, isTorchBuffer);
  const weights = readTorchWeights(built, withPublishedNames(tensors), what);
  return {
    graph: built.graph,
    weights,
    digest: digestOfModel(built.graph, weights, weightDigestCache(options)),
    // Without a processor config, the job must specify the preprocessing.
    ...(file && { preprocessing }),
    defaultCut: built.cut,
    detectorClasses: Object.values(config.id2label),
    dropout: { attention: config.attention_dropout, attended: config.dropout, mixed: config.dropout },
    origin: `the detr model ${what}`,
    files: [...(file ? [file] : []), ...files],
  };
}

/** Reverts the renaming that transformers 5 applies when it loads a checkpoint. */
function withPublishedNames(tensors: Weights): Weights {
  const published = (name: string): string =>
    name
      .replace('.backbone.model.', '.backbone.conv_encoder.model.')
      .replace('.o_proj.', '.out_proj.')
      .replace('.mlp.fc', '.fc');
  return new Map([...tensors].map(([name, tensor]) => [published(name), tensor]));
}
