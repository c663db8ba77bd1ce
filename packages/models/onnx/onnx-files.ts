// Writes model.onnx and the config files that transformers libraries expect next to it: image preprocessing and class
// names.

import { writeAtomicWith, writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import { doing, type ExportableModel, labelMaps } from '../exportable-model.ts';
import { imageProcessor } from '../image-processor.ts';
import { protobufBytesMax, writePieces } from '../large-fields.ts';
import { isCausalLm } from '../program/causal-lm-program.ts';
import { endsInSigmoid } from '../program/model-outputs.ts';
import { transformersForm, writeConfig } from '../transformers/transformers-files.ts';
import { writeCausalLm } from './causal-lm-files.ts';
import { onnxProgram } from './onnx-program.ts';
import { sourceInput } from './source-names.ts';
import { onnxFile } from './write-onnx.ts';

export async function writeOnnx(out: string, model: ExportableModel): Promise<void> {
  const { classes, task, preprocessing, weightsDigest } = model;
  const files = resultFiles(out);
  const metadata = {
    task,
    weightsDigest,
    labels: JSON.stringify(classes),
    preprocessing: JSON.stringify(preprocessing),
  };
  if (isCausalLm(model)) await writeCausalLm(out, model, { metadata });
  if (!hasPlainFile(model)) return;
  const program = onnxProgram(model);
  await writeAtomicWith(files.onnx, doing, (temporary) => writePieces(temporary, onnxFile(program, metadata)));
  const form = transformersForm(model);
  const processor = form ? form.processor : processorOf(model);
  const config = form ? form.config : browserConfig(model);
  if (processor) await writeJsonAtomic(files.preprocessorConfig, processor, doing);
  if (config && processor) await writeConfig(files.transformersConfig, config);
}

/**
 * Whether to write a model.onnx without a KV cache. A language model gets one only if it has learned position
 * embeddings and fits in one file.
 */
function hasPlainFile(model: ExportableModel): boolean {
  const { layers } = model.graph;
  const fits = Float32Array.BYTES_PER_ELEMENT * parametersOf(layers) <= protobufBytesMax;
  return !isCausalLm(model) || (fits && !layers.some(({ kind }) => kind === 'Rotary'));
}

/** Lists the ONNX files that writeOnnx() writes, without their external data. */
export function onnxFilesOf(out: string, model: ExportableModel): string[] {
  const { onnx, writerOnnx } = resultFiles(out);
  return [...(hasPlainFile(model) ? [onnx] : []), ...(isCausalLm(model) ? [writerOnnx] : [])];
}

/** Returns the image processor config; null for text models, or if no transformers processor matches. */
function processorOf({ graph, task, preprocessing }: ExportableModel): object | null {
  const { length } = inputShapeOf(graph);
  if (length < 3) return null;
  const kind = length > 3 ? 'VideoMAEImageProcessor' : undefined;
  const isSegmentation = labelRulesOf(task).region === 'pixels';
  return imageProcessor(preprocessing as ImageSettings, isSegmentation ? 'SegformerImageProcessor' : kind);
}

/**
 * The `model_type` from which transformers.js picks its classes; all image types run model.onnx the same way. Python
 * transformers does not know this type, so it rejects the folder instead of silently skipping Thaw's weight names.
 */
const browserModelType = 'mobilenet_v4';

/** Returns the config.json for transformers.js pipelines; null if no pipeline reproduces the model's predictions. */
function browserConfig({ graph, task, classes }: ExportableModel): object | null {
  const isImageModel = inputShapeOf(graph).length === 3;
  const { stored, region } = labelRulesOf(task);
  const { name = 'pixel_values', areChannelsLast = false } = sourceInput(graph) ?? {};
  if (name !== 'pixel_values' || areChannelsLast) return null;
  if (!isImageModel || (stored !== 'class' && region !== 'pixels') || endsInSigmoid(graph)) return null;
  return { model_type: browserModelType, ...labelMaps(classes) };
}
