// Exports a trained model for from_pretrained() in Python transformers: the weights under their original names,
// config.json and, for image models, the preprocessing.

import { writeFileAtomic, writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { writeSafetensorsFile } from '@thaw/common/tensors/safetensors-file.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { detrForm } from '../detr/detr-files.ts';
import { doing, type ExportableModel } from '../exportable-model.ts';
import { imageProcessor } from '../image-processor.ts';
import { type ExportedConfig, exportedConfig } from './exported-config.ts';
import { isImageTransformer } from './family.ts';
import { configWithPooling, hasMeanPooling } from './pooling-block.ts';
import { originTensors } from './write-weights.ts';

interface TransformersForm extends Pick<ExportedConfig, 'config'> {
  /** Returns the weights under their transformers names. */
  tensors(): Weights;
  /** The content of preprocessor_config.json, for image models. */
  readonly processor?: object;
}

/** Returns the model's transformers config and processor, or null if no transformers class matches. */
export function transformersForm(model: ExportableModel): TransformersForm | null {
  const { graph, transformersConfig: source, classes, preprocessing } = model;
  const exported = source && exportedConfig(graph, source, classes);
  if (!exported) return detrForm(model);
  const bias = hasMeanPooling(graph) && model.weights.get(`${graph.output}/bias`);
  const config = bias ? configWithPooling(exported.config, bias) : exported.config;
  const form = { config, tensors: () => originTensors(graph, model.weights, exported.facts) };
  if (!isImageTransformer(exported.facts)) return form;
  const settings = preprocessing as ImageSettings;
  const processor = settings.channelOrder === 'rgb' ? imageProcessor(settings) : null;
  return processor && { ...form, processor };
}

/**
 * Writes config.json, formatting integers as floats (1.0) in the fields that transformers types as float. Its classes
 * reject integers there, and JavaScript does not distinguish the two. Only top-level fields are rewritten, because a
 * nested key may be a class label such as "value".
 */
export async function writeConfig(file: string, config: object): Promise<void> {
  const floats =
    /^( {2}"(?:\w+_)?(?:prob|pdrop|rate|range|value|eps|epsilon|dropout|factor|softcapping|layerdrop|std)": -?\d+)(?=,?$)/gm;
  await writeFileAtomic(file, `${JSON.stringify(config, null, 2).replace(floats, '$1.0')}\n`, doing);
}

/** Writes the files. Returns false and writes nothing if no transformers class matches the model. */
export async function writeForTransformers(out: string, model: ExportableModel): Promise<boolean> {
  const form = transformersForm(model);
  if (!form) return false;
  const { config, tensors, processor } = form;
  const files = resultFiles(out);
  await writeSafetensorsFile(files.safetensors, tensors(), { format: 'pt' });
  if (processor) await writeJsonAtomic(files.preprocessorConfig, processor, doing);
  await writeConfig(files.transformersConfig, config);
  return true;
}
