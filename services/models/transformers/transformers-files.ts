// Writes a result that the Python library transformers can open by from_pretrained: the weights under their original
// names, config.json and, for pictures, their preprocessing.

import type { PictureSettings } from '@thaw/common/modalities/images/settings.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { writeFileWhole, writeJsonWhole } from '@thaw/common/system/write-file.ts';
import { writeSafetensorsFile } from '@thaw/common/tensors/safetensors-file.ts';
import type { FinishedNetwork } from '../finished-network.ts';
import { pictureProcessor } from '../picture-processor.ts';
import { type ExportedConfig, exportedConfig } from './exported-config.ts';
import { isOfPictures } from './family.ts';
import { originTensors } from './write-weights.ts';

const doing = 'writing the model';

interface TransformersForm extends ExportedConfig {
  /** The content of preprocessor_config.json, for networks of pictures. */
  readonly processor?: object;
}

/** The network as transformers knows it; null where it has no class like the network. */
export function transformersForm(network: FinishedNetwork): TransformersForm | null {
  const { graph, transformersConfig: source, classes, preprocessing } = network;
  const exported = source && exportedConfig(graph, source, classes);
  if (!exported || !isOfPictures(exported.facts)) return exported || null;
  const settings = preprocessing as PictureSettings;
  const processor = settings.channelOrder === 'rgb' ? pictureProcessor(settings) : null;
  return processor && { ...exported, processor };
}

/**
 * Writes config.json, with whole numbers as fractions (1.0) in the fields that transformers has floats in: its classes
 * refuse others there, and JavaScript does not tell them apart. All of them are the config's own, at the first level:
 * below it, a class may be called "value".
 */
export async function writeConfig(file: string, config: object): Promise<void> {
  const floats =
    /^( {2}"(?:\w+_)?(?:prob|pdrop|rate|range|value|eps|epsilon|dropout|factor|softcapping)": -?\d+)(?=,?$)/gm;
  await writeFileWhole(file, `${JSON.stringify(config, null, 2).replace(floats, '$1.0')}\n`, doing);
}

/** Writes the files, or returns false and writes nothing where transformers has no class like the network. */
export async function writeForTransformers(out: string, network: FinishedNetwork): Promise<boolean> {
  const form = transformersForm(network);
  if (!form) return false;
  const { config, facts, processor } = form;
  const files = resultFiles(out);
  const tensors = originTensors(network.graph, network.weights, facts);
  await writeSafetensorsFile(files.safetensors, tensors, { format: 'pt' });
  if (processor) await writeJsonWhole(files.pictureProcessor, processor, doing);
  await writeConfig(files.transformersConfig, config);
  return true;
}
