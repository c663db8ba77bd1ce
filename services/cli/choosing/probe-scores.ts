// Scores frozen features by the out-of-fold predictions of a linear probe, for classes, tags and masks.

import { setImmediate as turn } from 'node:timers/promises';
import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Annotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex } from '@thaw/common/labels/label.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { ImagePoint } from '@thaw/inference/process/messages.ts';
import { sparseOfMap } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { argmax } from '@thaw/tasks/objectives/classification/argmax.ts';
import { classIous } from '@thaw/tasks/objectives/semantic-segmentation/mean-iou.ts';
import type { Matrix } from '@thaw/tasks/probes/matrix.ts';
import {
  canCrossValidate,
  type Example,
  meanOf,
  predictLabels,
  probeAccuracy,
  probeAveragePrecision,
} from '@thaw/tasks/probes/probe-score.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import type { ExtractedSample } from '../comparing/extract-features.ts';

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

function predict(examples: readonly Example[], classes: number): Promise<Matrix> {
  if (!canCrossValidate(examples))
    throw new ThawError('DataInvalid', 'too few samples could be read; `thaw data check` lists the bad ones');
  return predictLabels(examples, classes, { pause: turn });
}

async function accuracy(samples: readonly ExtractedSample[], { classes }: Labels): Promise<number> {
  const examples = samples.map((sample) => ({ ...sample, labels: [sample.label] }));
  return probeAccuracy(examples, await predict(examples, classes.length));
}

async function meanAveragePrecision(samples: readonly ExtractedSample[], manifest: Labels): Promise<number> {
  const examples = samples.map((sample) => {
    const annotations = annotationsOf(sample, manifest);
    return { ...sample, labels: annotations?.kind === 'tags' ? [...annotations.tags] : [] };
  });
  return probeAveragePrecision(examples, await predict(examples, manifest.classes.length));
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
