// The model trial of object detection. A pretrained detector is far better on objects that it can already
// locate, and far worse than a new head on others, so it is tried on a few training images.

import { sampleFile } from '@thaw/common/data/sample-file.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { Boxes } from '@thaw/common/labels/label.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import { indexDataset } from '@thaw/datasets/index-dataset.ts';
import { outputShapeOf } from '@thaw/graph/grid.ts';
import { prepareDevice } from '@thaw/inference/model/device-choice.ts';
import { withInference } from '@thaw/inference/process/inference-process.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { openPretrained } from '@thaw/plan/open-pretrained.ts';
import { meanOf } from '@thaw/tasks/evaluation/mean.ts';
import { gridInput } from '@thaw/tasks/modalities/images/grid-input.ts';
import { boxIou } from '@thaw/tasks/objectives/object-detection/fcos.ts';
import { type Box, iouThresholds } from '@thaw/tasks/objectives/object-detection/match-boxes.ts';
import { hungarianMatching } from '@thaw/tasks/objectives/object-detection/set-prediction/hungarian.ts';
import { type Query, queriesOf } from '@thaw/tasks/objectives/object-detection/set-prediction/queries.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { announceIfSlow } from '../view/announce-if-slow.ts';
import type { ModelTrial, NewJob, TrialResult } from './model-trial.ts';

/** The number of images that the detector is tried on, and the minimum for a meaningful result. */
const [imagesMax, imagesMin] = [24, 8];
/** DETR has 100 queries, and misses many objects beyond 50 per image (Carion et al., ECCV 2020). */
const objectsMax = 50;
/** The average recall from which the detector is chosen. A new head reaches an mAP of about this value. */
const recallMin = 0.4;
/** The minimum probability that a query is an object of any class. */
const objectnessMin = 0.1;

type LabeledImage = Pick<Boxes, 'width' | 'height' | 'boxes'>;

export function detectorTrial(alternative: string): ModelTrial {
  const run: ModelTrial['run'] = (world, job) =>
    announceIfSlow(world, `checking whether ${alternative} suits the images`, () =>
      tryDetector(world, job, alternative),
    );
  return { alternative, run };
}

async function tryDetector(world: World, { file, textFor }: NewJob, model: string): Promise<TrialResult> {
  const task = 'objectDetection';
  const parsed = parseJobFile(textFor(model), file);
  const { cwd: baseDirectory, cacheDirectory, hub } = world;
  const options = { baseDirectory, cacheDirectory, hub, fetching: downloadReporter(world) };
  const { manifest, root } = await indexDataset(dataSpecOf(parsed.job.spec), options);
  const all = Array.from(manifest.sets.train.regions ?? [], unpackAnnotations);
  const images = all.flatMap((one, index) => {
    const boxes = one.kind === 'boxes' ? one.boxes.filter(({ isIgnored }) => !isIgnored) : [];
    return boxes.length > 0 ? [{ index, width: one.width, height: one.height, boxes }] : [];
  });
  const input = gridInput({}, all);
  const { size = 0, width = size, height = size } = input;
  const byLabels = choiceByLabels(images, { width, height });
  if (byLabels) return byLabels;

  const spec = { ...parsed.job.spec, model: { ...parsed.job.spec.model, input: { ...input } } };
  const {
    source: { graph, weights },
    samples,
  } = await openPretrained({ parsed, spec }, options);
  const tried = images.filter((_, i) => (i * imagesMax) % images.length < imagesMax);
  const files = tried.map(({ index }) => sampleFile(manifest, root, { set: 'train', index }).file);
  const { engine, env } = await prepareDevice({ engine: 'auto', gpus: 0 }, world);
  const settings = { preprocessing: samples.settings, loss: { kind: 'setPrediction' }, temperature: 1, isBrief: true };
  const predictions = await withInference({ task, graph, weights, engine, ...settings }, env, (inference) =>
    inference.predict(files, true),
  );
  const [count = 0] = outputShapeOf(graph);
  const predicted = predictions.flatMap((one, i) =>
    one.kind === 'predicted' ? [{ ...(tried[i] as LabeledImage), queries: queriesOf(one.outputs, count) }] : [],
  );
  const recall = averageRecall(predicted);
  const measured = `${model} has an average recall of ${Math.floor(100 * recall)}% on ${plural(predicted.length, 'training image')}`;
  const isBetter = recall >= recallMin;
  return { finding: isBetter ? measured : `${measured}, below ${100 * recallMin}%`, isBetter };
}

/** The stride of the built-in head, the median object size that it needs, and the largest enlargement of its input. */
const [stridePixels, objectPixelsMin, enlargementMax] = [16, 24, 2];

/** Rules out the pretrained detector from the labels alone; null if it is worth trying. `input` is the default size. */
export function choiceByLabels(images: readonly LabeledImage[], input: SampleSize): TrialResult | null {
  if (images.length < imagesMin)
    return { finding: 'the training set is too small to try a pretrained detector', isBetter: false };
  const sides = images.flatMap((image) =>
    normalizedBoxes(image).map(([, , width, height]) => Math.sqrt(width * input.width * height * input.height)),
  );
  const side = sides.sort((a, b) => a - b)[Math.floor(sides.length / 2)] as number;
  if (side < objectPixelsMin) {
    const factor = Math.min(enlargementMax, objectPixelsMin / side);
    const enlarged = (pixels: number): number => stridePixels * Math.ceil((factor * pixels) / stridePixels);
    const found = `the median object is ${plural(Math.round(side), 'pixel')} across at the default input size`;
    return {
      input: { width: enlarged(input.width), height: enlarged(input.height) },
      finding: `${found}, which needs a new head on a larger input`,
      isBetter: false,
    };
  }
  const excess = images.reduce((sum, { boxes }) => sum + Math.max(0, boxes.length - objectsMax), 0);
  if (excess < 0.05 * sides.length) return null;
  return { finding: `some images have more than ${objectsMax} objects, too many for DETR`, isBetter: false };
}

/** Recall of class-agnostic proposals, averaged over IoU 0.5 to 0.95 and then over the labeled classes, like mAP. */
export function averageRecall(images: readonly (LabeledImage & { readonly queries: readonly Query[] })[]): number {
  const byClass = new Map<number, number[]>();
  for (const image of images) {
    const proposals = image.queries.filter(({ scores }) => sumOf(scores) >= objectnessMin);
    const ious = normalizedBoxes(image).map((box) => proposals.map((one) => boxIou(one.box, box) || 0));
    const matches = new Map(hungarianMatching(ious.map((row) => row.map((iou) => -iou))));
    for (const [index, { label }] of image.boxes.entries()) {
      const iou = ious[index]?.[matches.get(index) ?? -1] ?? 0;
      byClass.set(label, [...(byClass.get(label) ?? []), meanOf(iouThresholds.map((least) => Number(iou >= least)))]);
    }
  }
  return meanOf([...byClass.values()].map(meanOf));
}

function normalizedBoxes({ width, height, boxes }: LabeledImage): Box[] {
  return boxes.map(({ edges: [left, top, right, bottom] }) => [
    left / width,
    top / height,
    (right - left) / width,
    (bottom - top) / height,
  ]);
}
