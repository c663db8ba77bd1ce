// Exports an image classifier in timm or transformers format, with its class names and preprocessing, to a subfolder of
// OUT/model. Load it with `timm.create_model('local-dir:FOLDER', pretrained=True)` or
// `AutoModelForImageClassification.from_pretrained(FOLDER)`.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { PictureSettings } from '@thaw/common/modalities/images/settings.ts';
import { outputShapeOf } from '@thaw/common/model/grid.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { writeJsonWhole } from '@thaw/common/system/write-file.ts';
import { writeSafetensorsFile } from '@thaw/common/tensors/safetensors-file.ts';
import type { FinishedNetwork } from '../finished-network.ts';
import { pictureProcessor } from '../picture-processor.ts';
import { cropModes } from './read-config.ts';
import { timmForm, transformersClassForm } from './torch-form.ts';

type Network = Pick<FinishedNetwork, 'graph' | 'preprocessing' | 'transformersConfig'>;

const doing = 'writing the model';
const otherNetwork = 'the backbone differs, or the head is more than one output layer';

function channelProblem({ preprocessing }: Network): string | null {
  const isRgb = (preprocessing as PictureSettings).channelOrder === 'rgb';
  return isRgb ? null : 'that takes BGR input';
}

/** Returns why the model cannot be exported for timm, as a clause that follows "a model …", or null if it can. */
export function timmProblem(network: Network): string | null {
  return timmForm(network.graph) ? channelProblem(network) : `that matches no timm architecture (${otherNetwork})`;
}

/** Like timmProblem(), for the transformers folder. */
export function transformersProblem(network: Network): string | null {
  if (network.transformersConfig)
    return 'whose safetensors export already uses the transformers format when a matching class exists';
  if (!transformersClassForm(network.graph)) return `that matches no transformers class (${otherNetwork})`;
  if (pictureProcessor(network.preprocessing as PictureSettings)) return channelProblem(network);
  return 'whose resize mode no transformers image processor supports';
}

export async function writeForTimm(out: string, network: FinishedNetwork): Promise<void> {
  const { graph, weights, classes, preprocessing } = network;
  const form = timmForm(graph);
  invariant(form !== null, 'models without a timm architecture are rejected earlier');
  const { timmConfig, timmWeights } = resultFiles(out);
  await writeSafetensorsFile(timmWeights, form.tensorsOf(weights), { format: 'pt' });
  const outputs = outputShapeOf(graph)[0];
  const config = {
    ...form.config,
    num_classes: outputs,
    ...(classes.length > 0 && { label_names: classes }),
    pretrained_cfg: { ...preparation(preprocessing as PictureSettings), num_classes: outputs },
  };
  await writeJsonWhole(timmConfig, config, doing);
}

/** Returns the preprocessing as timm's `pretrained_cfg`. timm first divides pixel values by 255. */
function preparation({ height, width, resize, cropFraction = 1, scale, mean, std }: PictureSettings): object {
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
const problemTypes: Partial<Record<FinishedNetwork['task'], string>> = {
  imageClassification: 'single_label_classification',
  imageTagging: 'multi_label_classification',
  regression: 'regression',
};

export async function writeTransformersFolder(out: string, network: FinishedNetwork): Promise<void> {
  const { task, graph, weights, classes, preprocessing } = network;
  const [form, processor] = [transformersClassForm(graph), pictureProcessor(preprocessing as PictureSettings)];
  invariant(form !== null && processor !== null, 'models without a transformers class are rejected earlier');
  const files = resultFiles(out);
  await writeSafetensorsFile(files.classifierWeights, form.tensorsOf(weights), { format: 'pt' });
  await writeJsonWhole(files.classifierProcessor, processor, doing);
  const labels = Array.from({ length: outputShapeOf(graph)[0] as number }, (_, id) => classes[id] ?? `LABEL_${id}`);
  const config = {
    ...form.config,
    problem_type: problemTypes[task],
    id2label: Object.fromEntries(labels.entries()),
    label2id: Object.fromEntries(labels.map((label, id) => [label, id])),
  };
  await writeJsonWhole(files.classifierConfig, config, doing);
}
