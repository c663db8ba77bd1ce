// Writes model.onnx and the config files that transformers libraries expect next to it: image preprocessing and class
// names.

import type { PictureSettings } from '@thaw/common/modalities/images/settings.ts';
import { inputShapeOf } from '@thaw/common/model/grid.ts';
import { parametersOf } from '@thaw/common/model/weights/parameters.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { writeFileBy, writeJsonWhole } from '@thaw/common/system/write-file.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import type { FinishedNetwork } from '../finished-network.ts';
import { protobufBytesMax, writePieces } from '../large-fields.ts';
import { pictureProcessor } from '../picture-processor.ts';
import { endsInSigmoid } from '../program/model-answers.ts';
import { isWriter } from '../program/writer-program.ts';
import { transformersForm, writeConfig } from '../transformers/transformers-files.ts';
import { onnxProgram } from './onnx-program.ts';
import { sourceInput } from './source-names.ts';
import { onnxFile } from './write-onnx.ts';
import { writeWriter } from './writer-files.ts';

const doing = 'writing the model';

export async function writeOnnx(out: string, network: FinishedNetwork): Promise<void> {
  const { classes, task, preprocessing, weightsDigest } = network;
  const files = resultFiles(out);
  const metadata = {
    task,
    weightsDigest,
    labels: JSON.stringify(classes),
    preprocessing: JSON.stringify(preprocessing),
  };
  if (isWriter(network)) await writeWriter(out, network, { metadata });
  if (!hasPlainFile(network)) return;
  const program = onnxProgram(network);
  await writeFileBy(files.onnx, doing, (temporary) => writePieces(temporary, onnxFile(program, metadata)));
  const form = transformersForm(network);
  const processor = form ? form.processor : processorOf(network);
  const config = form ? form.config : browserConfig(network);
  if (processor) await writeJsonWhole(files.pictureProcessor, processor, doing);
  if (config && processor) await writeConfig(files.transformersConfig, config);
}

/**
 * Whether to write a model.onnx without a KV cache. A language model gets one only if it has learned position
 * embeddings and fits in one file.
 */
function hasPlainFile(network: FinishedNetwork): boolean {
  const { layers } = network.graph;
  const fits = Float32Array.BYTES_PER_ELEMENT * parametersOf(layers) <= protobufBytesMax;
  return !isWriter(network) || (fits && !layers.some(({ kind }) => kind === 'Rotary'));
}

/** Lists the ONNX files that writeOnnx() writes, without their external data. */
export function onnxFilesOf(out: string, network: FinishedNetwork): string[] {
  const { onnx, writerOnnx } = resultFiles(out);
  return [...(hasPlainFile(network) ? [onnx] : []), ...(isWriter(network) ? [writerOnnx] : [])];
}

/** Returns the image processor config; null for text models, or if no transformers processor matches. */
function processorOf({ graph, task, preprocessing }: FinishedNetwork): object | null {
  const { length } = inputShapeOf(graph);
  if (length < 3) return null;
  const kind = length > 3 ? 'VideoMAEImageProcessor' : undefined;
  const isOfPlaces = objectiveOf(task).labels === 'masks';
  return pictureProcessor(preprocessing as PictureSettings, isOfPlaces ? 'SegformerImageProcessor' : kind);
}

/**
 * The `model_type` from which transformers.js picks its classes; all image types run model.onnx the same way. Python
 * transformers does not know this type, so it rejects the folder instead of silently skipping Thaw's weight names.
 */
const familyInBrowsers = 'mobilenet_v4';

/** Returns the config.json for transformers.js pipelines; null if no pipeline reproduces the model's predictions. */
function browserConfig({ graph, task, classes }: FinishedNetwork): object | null {
  const isOfPictures = inputShapeOf(graph).length === 3;
  const { labels } = objectiveOf(task);
  const { name = 'pixel_values', areChannelsLast = false } = sourceInput(graph) ?? {};
  if (name !== 'pixel_values' || areChannelsLast) return null;
  if (!isOfPictures || !(labels === 'classes' || labels === 'masks') || endsInSigmoid(graph)) return null;
  return {
    model_type: familyInBrowsers,
    id2label: Object.fromEntries(classes.entries()),
    label2id: Object.fromEntries(classes.map((label, id) => [label, id])),
  };
}
