// Exports a V-JEPA 2 or X-CLIP classifier for PyTorch: the encoder for its transformers class, and the head with a Python
// module. Thaw itself reads OUT/model/model.safetensors, which keeps Thaw's weight names.

import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { writeSafetensorsFile } from '@thaw/common/tensors/safetensors-file.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { doing, type ExportableModel, labelMaps } from '../../exportable-model.ts';
import { writeConfig } from '../transformers-files.ts';
import { torchHead } from './torch-head.ts';
import { encoderTensors, videoEncoderOf } from './video-encoder.ts';
import { adapterModule, mergedModule, type VideoClassifier } from './video-module.ts';

/** Returns the model's parts, or why PyTorch cannot run it, as a clause that follows "a model …". */
export function videoClassifierOf(model: Pick<ExportableModel, 'graph' | 'preprocessing'>): VideoClassifier | string {
  const encoder = videoEncoderOf(model.graph);
  if (!encoder) return 'for videos whose backbone is not V-JEPA 2 or X-CLIP up to the final normalization';
  // transformers derives the positions of both encoders from one side.
  if (encoder.size.height !== encoder.size.width) return 'whose frames are not square';
  if ((model.preprocessing as ImageSettings).channelOrder !== 'rgb') return 'that takes BGR input';
  const head = torchHead(encoder.layers.at(-1) as Layer, model.graph.layers.slice(encoder.layers.length));
  return head ? { encoder, head } : 'whose head is not that of a video classifier';
}

/** Writes OUT/model/transformers. */
export async function writeVideoClassifier(
  out: string,
  model: VideoClassifier,
  { weights, classes }: Pick<ExportableModel, 'weights' | 'classes'>,
): Promise<void> {
  const files = resultFiles(out);
  const { torch, facts, size } = model.encoder;
  await writeSafetensorsFile(files.classifierWeights, encoderTensors(model.encoder, weights), { format: 'pt' });
  await writeSafetensorsFile(files.classifierHead, model.head.tensors(weights), { format: 'pt' });
  await writeFileAtomic(files.classifierModule, mergedModule(model), doing);
  const config = { architectures: [torch.className], dtype: 'float32', ...torch.config(facts, size) };
  await writeConfig(files.classifierConfig, { ...config, ...labelMaps(classes) });
}

/** Adds the head to OUT/model/adapter. PEFT cannot store it, because the pretrained model has no such module. */
export async function writeAdapterHead(out: string, model: VideoClassifier, weights: Weights): Promise<void> {
  const files = resultFiles(out);
  await writeSafetensorsFile(files.adapterHead, model.head.tensors(weights), { format: 'pt' });
  await writeFileAtomic(files.adapterModule, adapterModule(model), doing);
}
