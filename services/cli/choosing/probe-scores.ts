// Scores frozen features by the out-of-fold predictions of a linear probe, for classes, tags and masks.

import { setImmediate as turn } from 'node:timers/promises';
import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { sparseOfMap } from '@thaw/common/evaluation/sparse-counts.ts';
import { type Annotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex } from '@thaw/common/labels/label.ts';
import { argmax } from '@thaw/common/objectives/classification/argmax.ts';
import { classIous } from '@thaw/common/objectives/semantic-segmentation/mean-iou.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { labelRulesOf } from '@thaw/common/tasks.ts';
import type { ImagePoint } from '@thaw/trainer/inference/messages.ts';
import type { ExtractedSample } from '../comparing/extract-features.ts';
import { outOfFoldPredictions } from '../comparing/linear-probe.ts';
import type { Matrix } from '../comparing/matrix.ts';

export interface Probe {
  readonly metric: string;
  /** The points of each image whose features are scored; absent if the features are pooled. */
  readonly points?: readonly ImagePoint[];
  /** Returns the metric, from 0 to 1. Throws DataInvalid if too few samples could be read. */
  score(samples: readonly ExtractedSample[], manifest: Labels): Promise<number>;
}

type Labels = Pick<DataManifest, 'classes' | 'sets'>;

export function probeOf(task: TaskName): Probe {
  const { region, stored } = labelRulesOf(task);
  if (region === 'pixels') return { metric: 'mean IoU', points: pixels, score: meanIou };
  return stored === 'classSet'
    ? { metric: 'average precision', score: meanAveragePrecision }
    : { metric: 'accuracy', score: accuracy };
}

/** A feature vector with the classes or tags that it has. */
interface Example extends Pick<ExtractedSample, 'features' | 'fold'> {
  readonly labels: readonly number[];
}

function predict(examples: readonly Example[], classes: number): Promise<Matrix> {
  if (new Set(examples.map(({ fold }) => fold)).size < 2)
    throw new ThawError('DataInvalid', 'too few samples could be read; `thaw data check` lists the bad ones');
  const withTargets = examples.map(({ features, fold, labels }) => {
    const targets = new Float64Array(classes);
    for (const label of labels) targets[label] = 1;
    return { features, fold, targets };
  });
  return outOfFoldPredictions(withTargets, () => turn());
}

async function accuracy(samples: readonly ExtractedSample[], { classes }: Labels): Promise<number> {
  const examples = samples.map((sample) => ({ ...sample, labels: [sample.label] }));
  const predictions = await predict(examples, classes.length);
  return meanOf(predictions.map((scores, i) => Number(argmax(scores) === samples[i]?.label)));
}

async function meanAveragePrecision(samples: readonly ExtractedSample[], manifest: Labels): Promise<number> {
  const examples = samples.map((sample) => {
    const annotations = annotationsOf(sample, manifest);
    return { ...sample, labels: annotations?.kind === 'tags' ? [...annotations.tags] : [] };
  });
  const predictions = await predict(examples, manifest.classes.length);
  const averagePrecision = (tag: number): number => {
    const scored = examples.map(({ labels }, i) => ({ has: labels.includes(tag), score: predictions[i]?.[tag] ?? 0 }));
    const ranks = scored.sort((a, b) => b.score - a.score).flatMap(({ has }, rank) => (has ? [rank + 1] : []));
    return meanOf(ranks.map((rank, found) => (found + 1) / rank));
  };
  return meanOf([...new Set(examples.flatMap(({ labels }) => labels))].map(averagePrecision));
}

/** Evenly spread points that align with no feature grid: the R2 sequence (Roberts, 2018). */
const pixels = Array.from(
  { length: 512 },
  (_, i): ImagePoint => [(0.5 + 0.754877666 * i) % 1, (0.5 + 0.569840291 * i) % 1],
);

async function meanIou(samples: readonly ExtractedSample[], manifest: Labels): Promise<number> {
  const examples = samples.flatMap((sample) => labeledPixels(sample, annotationsOf(sample, manifest)));
  const classes = manifest.classes.length;
  const counts = new Float64Array(classes);
  for (const { label } of examples) counts[label] = (counts[label] as number) + 1;
  const confusion = new Map<number, number>();
  for (const [i, scores] of (await predict(examples, classes)).entries()) {
    // Least squares would never predict a rare class, which the Dice loss of the real head does learn.
    const adjusted = scores.map((score, label) => (counts[label] ? score / Math.sqrt(counts[label]) : -Infinity));
    const cell = (examples[i]?.label ?? 0) * classes + argmax(adjusted);
    confusion.set(cell, (confusion.get(cell) ?? 0) + 1);
  }
  return meanOf(classIous(sparseOfMap(confusion), classes).filter((iou) => iou !== null));
}

function labeledPixels({ features, fold }: ExtractedSample, annotations: Annotations | undefined) {
  if (annotations?.kind !== 'mask') return [];
  const [{ width, height, classes }, channels] = [annotations.mask, features.length / pixels.length];
  return pixels.flatMap(([x, y], i) => {
    const label = classes[Math.floor(y * height) * width + Math.floor(x * width)] as number;
    const own = features.subarray(i * channels, (i + 1) * channels);
    return label === ignoreIndex ? [] : [{ features: own, fold, label, labels: [label] }];
  });
}

function annotationsOf({ ref }: ExtractedSample, manifest: Labels): Annotations | undefined {
  const packed = columnsOf(manifest, ref.set).regions?.at(ref.index);
  return packed && unpackAnnotations(packed);
}

const meanOf = (values: readonly number[]): number => sumOf(values) / Math.max(1, values.length);
