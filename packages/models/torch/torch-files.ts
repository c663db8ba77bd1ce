// Exports an image classifier in timm or transformers format, with its class names and preprocessing, to a subfolder of
// OUT/model. Load it with `timm.create_model('local-dir:FOLDER', pretrained=True)` or
// `AutoModelForImageClassification.from_pretrained(FOLDER)`.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { writeSafetensorsFile } from '@thaw/common/tensors/safetensors-file.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/graph/grid.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { doing, type ExportableModel, labelMaps } from '../exportable-model.ts';
import { imageProcessor } from '../image-processor.ts';
import { videoClassifierOf, writeVideoClassifier } from '../transformers/video/video-files.ts';
import { cropModes } from './read-config.ts';
import { timmForm, transformersClassForm } from './torch-form.ts';

type Model = Pick<ExportableModel, 'graph' | 'preprocessing' | 'transformersConfig'>;

const mismatchCauses = 'the backbone differs, or the head is more than one output layer';

function channelProblem({ preprocessing }: Model): string | null {
  const isRgb = (preprocessing as ImageSettings).channelOrder === 'rgb';
  return isRgb ? null : 'that takes BGR input';
}

/** Returns why the model cannot be exported for timm, as a clause that follows "a model …", or null if it can. */
export function timmProblem(model: Model): string | null {
  return timmForm(model.graph) ? channelProblem(model) : `that matches no timm architecture (${mismatchCauses})`;
}

/** Like timmProblem(), for the transformers folder. */
export function transformersProblem(model: Model): string | null {
  if (inputShapeOf(model.graph).length === 4) {
    const video = videoClassifierOf(model);
    return typeof video === 'string' ? video : null;
  }
  if (model.transformersConfig)
    return 'whose safetensors export already uses the transformers format when a matching class exists';
  if (!transformersClassForm(model.graph)) return `that matches no transformers class (${mismatchCauses})`;
  if (imageProcessor(model.preprocessing as ImageSettings)) return channelProblem(model);
  return 'whose resize mode no transformers image processor supports';
}

export async function writeForTimm(out: string, model: ExportableModel): Promise<void> {
  const { graph, weights, classes, preprocessing } = model;
  const form = timmForm(graph);
  invariant(form !== null, 'models without a timm architecture are rejected earlier');
  const { timmConfig, timmWeights } = resultFiles(out);
  await writeSafetensorsFile(timmWeights, form.tensorsOf(weights), { format: 'pt' });
  const outputs = outputShapeOf(graph)[0];
  const config = {
    ...form.config,
    num_classes: outputs,
    ...(classes.length > 0 && { label_names: classes }),
    pretrained_cfg: { ...pretrainedConfig(preprocessing as ImageSettings), num_classes: outputs },
  };
  await writeJsonAtomic(timmConfig, config, doing);
}

/** Returns the preprocessing as timm's `pretrained_cfg`. timm first divides pixel values by 255. */
function pretrainedConfig({ height, width, resize, cropFraction = 1, scale, mean, std }: ImageSettings): object {
  return {
    input_size: [3, height, width],
    interpolation: 'bicubic',
    crop_pct: cropFraction,
    crop_mode: cropModes[resize],
    mean: mean.map((value) => value / (255 * scale)),
    std: std.map((value) => value / (255 * scale)),
  };
}

/** The transformers `problem_type` of each task, which selects the loss. */
const problemTypes: Partial<Record<ExportableModel['task'], string>> = {
  imageClassification: 'single_label_classification',
  imageTagging: 'multi_label_classification',
  regression: 'regression',
};

export async function writeTransformersFolder(out: string, model: ExportableModel): Promise<void> {
  const video = videoClassifierOf(model);
  if (typeof video !== 'string') return writeVideoClassifier(out, video, model);
  const { task, graph, weights, classes, preprocessing } = model;
  const [form, processor] = [transformersClassForm(graph), imageProcessor(preprocessing as ImageSettings)];
  invariant(form !== null && processor !== null, 'models without a transformers class are rejected earlier');
  const files = resultFiles(out);
  await writeSafetensorsFile(files.classifierWeights, form.tensorsOf(weights), { format: 'pt' });
  await writeJsonAtomic(files.classifierProcessor, processor, doing);
  const labels = Array.from({ length: outputShapeOf(graph)[0] as number }, (_, id) => classes[id] ?? `LABEL_${id}`);
  const config = { ...form.config, problem_type: problemTypes[task], ...labelMaps(labels) };
  await writeJsonAtomic(files.classifierConfig, config, doing);
}
