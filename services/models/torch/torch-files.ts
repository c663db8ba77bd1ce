// Writes a classifier of pictures as timm or transformers keeps its own, in a folder of OUT/model, with the names of the
// classes and the way its pictures are prepared. `timm.create_model('local-dir:FOLDER', pretrained=True)` opens the one,
// `AutoModelForImageClassification.from_pretrained(FOLDER)` the other.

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
const otherNetwork = 'another network, or one with more than a new output layer';

function channelProblem({ preprocessing }: Network): string | null {
  const isRgb = (preprocessing as PictureSettings).channelOrder === 'rgb';
  return isRgb ? null : 'that takes blue, green and red in this order';
}

/** Why timm cannot have the network, in words that follow "a model"; null where it can. */
export function timmProblem(network: Network): string | null {
  return timmForm(network.graph) ? channelProblem(network) : `that timm does not have: ${otherNetwork}`;
}

/** The same for transformers' folder. */
export function transformersProblem(network: Network): string | null {
  if (network.transformersConfig)
    return 'whose safetensors are those of transformers already, where it has such a class';
  if (!transformersClassForm(network.graph)) return `that transformers does not have: ${otherNetwork}`;
  if (pictureProcessor(network.preprocessing as PictureSettings)) return channelProblem(network);
  return 'whose pictures no processor of transformers brings to their size';
}

export async function writeForTimm(out: string, network: FinishedNetwork): Promise<void> {
  const { graph, weights, classes, preprocessing } = network;
  const form = timmForm(graph);
  invariant(form !== null, 'networks that timm does not have are refused before');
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

/** How pictures are prepared, in timm's words. It divides bytes by 255 before anything else. */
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

/** What transformers calls the loss of a task. */
const problemTypes: Partial<Record<FinishedNetwork['task'], string>> = {
  imageClassification: 'single_label_classification',
  imageTagging: 'multi_label_classification',
  regression: 'regression',
};

export async function writeTransformersFolder(out: string, network: FinishedNetwork): Promise<void> {
  const { task, graph, weights, classes, preprocessing } = network;
  const [form, processor] = [transformersClassForm(graph), pictureProcessor(preprocessing as PictureSettings)];
  invariant(form !== null && processor !== null, 'networks that transformers does not have are refused before');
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
