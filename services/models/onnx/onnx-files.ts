// Writes model.onnx, and beside it what programs of transformers look for before they run it: how pictures are
// prepared, and the names of the classes.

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
 * Whether there is a model.onnx that reads whole samples. Of language models only those with a table of places have one,
 * as far as they fit into a file.
 */
function hasPlainFile(network: FinishedNetwork): boolean {
  const { layers } = network.graph;
  const fits = Float32Array.BYTES_PER_ELEMENT * parametersOf(layers) <= protobufBytesMax;
  return !isWriter(network) || (fits && !layers.some(({ kind }) => kind === 'Rotary'));
}

/** The files of ONNX that writeOnnx() writes, without the weights beside them. */
export function onnxFilesOf(out: string, network: FinishedNetwork): string[] {
  const { onnx, writerOnnx } = resultFiles(out);
  return [...(hasPlainFile(network) ? [onnx] : []), ...(isWriter(network) ? [writerOnnx] : [])];
}

/** How pictures are prepared; null for texts, and where no processor of transformers does it so. */
function processorOf({ graph, task, preprocessing }: FinishedNetwork): object | null {
  const { length } = inputShapeOf(graph);
  if (length < 3) return null;
  const kind = length > 3 ? 'VideoMAEImageProcessor' : undefined;
  const isOfPlaces = objectiveOf(task).labels === 'masks';
  return pictureProcessor(preprocessing as PictureSettings, isOfPlaces ? 'SegformerImageProcessor' : kind);
}

/**
 * A family of networks for pictures by which transformers.js finds its classes; all of them run model.onnx alike. The
 * transformers of Python has no such family, so that it refuses weights under Thaw's names instead of leaving them out.
 */
const familyInBrowsers = 'mobilenet_v4';

/** The config.json by which pipelines of transformers.js open the model; null where none gives its answers. */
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
