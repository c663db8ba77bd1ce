// Scores frozen features by the out-of-fold predictions of a linear probe, for classes, numbers, tags and masks.

import { setImmediate as turn } from 'node:timers/promises';
import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Annotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex } from '@thaw/common/labels/label.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { ImagePoint } from '@thaw/inference/process/messages.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { meanOf } from '@thaw/tasks/evaluation/mean.ts';
import { sparseOfMap } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { argmax } from '@thaw/tasks/objectives/classification/argmax.ts';
import { confusionMetrics } from '@thaw/tasks/objectives/classification/metrics.ts';
import { classIous } from '@thaw/tasks/objectives/semantic-segmentation/mean-iou.ts';
import { outOfFoldPredictions } from '@thaw/tasks/probes/linear-probe.ts';
import type { Matrix } from '@thaw/tasks/probes/matrix.ts';
import {
  canCrossValidate,
  type Example,
  predictLabels,
  probeAccuracy,
  probeAveragePrecision,
} from '@thaw/tasks/probes/probe-score.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import type { ExtractedSample, FeatureSample } from './extract-features.ts';

export type ComparedMetric = 'accuracy' | 'balancedAccuracy' | 'macroF1' | 'mae';

export interface ScoringOptions {
  readonly metric: ComparedMetric;
  /** Number of classes; 0 for regression. */
  readonly classes: number;
  readonly folds: number;
}

/** Returns the metric for comparing models, or null if a linear probe does not support the task. */
export function comparedMetric({ task, output: { metric } }: Pick<JobSpec, 'task' | 'output'>): ComparedMetric | null {
  const { stored } = labelRulesOf(task);
  if (stored === 'number') return 'mae';
  if (stored !== 'class') return null;
  return metric === 'balancedAccuracy' || metric === 'macroF1' ? metric : 'accuracy';
}

/** Returns the metric of each fold. Folds must not be empty. For `pause`, see ProbeOptions. */
export async function foldMetrics(
  samples: readonly FeatureSample[],
  { metric, classes, folds }: ScoringOptions,
  pause: () => Promise<void>,
): Promise<number[]> {
  const targetsOf = (label: number): Float64Array =>
    metric === 'mae' ? Float64Array.of(label) : new Float64Array(classes).fill(1, label, label + 1);
  const withTargets = samples.map((sample) => ({ ...sample, targets: targetsOf(sample.label) }));
  const predicted = withScores(samples, await outOfFoldPredictions(withTargets, { pause }));
  return Array.from({ length: folds }, (_, i) => {
    const heldOut = predicted.filter(({ fold }) => fold === i + 1);
    if (metric === 'mae') return meanOf(heldOut.map(({ label, scores }) => Math.abs((scores[0] as number) - label)));
    const fitted = samples.filter(({ fold }) => fold !== i + 1);
    // Balanced accuracy rescales the scores as if the head had been fitted on balanced classes.
    const divisors = metric === 'balancedAccuracy' ? classCounts(fitted, classes) : new Float64Array(classes).fill(1);
    return confusionMetrics(confusionOf(heldOut, divisors), classes)[metric];
  });
}

/** Scores all folds together, which suits the few samples of `thaw init`. */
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
  // Least squares would never predict a rare class, which the Dice loss of the real head does learn.
  const divisors = classCounts(examples, classes).map(Math.sqrt);
  const confusion = confusionOf(withScores(examples, await predict(examples, classes)), divisors);
  return meanOf(classIous(confusion, classes).filter((iou) => iou !== null));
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

function withScores(samples: readonly FeatureSample[], predictions: Matrix) {
  return samples.map(({ label, fold }, i) => ({ label, fold, scores: predictions[i] as Float64Array }));
}

function classCounts(samples: readonly FeatureSample[], classes: number): Float64Array {
  const counts = new Float64Array(classes);
  for (const { label } of samples) counts[label] = (counts[label] as number) + 1;
  return counts;
}

/** The confusion matrix after each class's score is divided by its divisor. A class with 0 is never predicted. */
function confusionOf(predicted: ReturnType<typeof withScores>, divisors: Float64Array) {
  const confusion = new Map<number, number>();
  for (const { label, scores } of predicted) {
    const adjusted = scores.map((score, i) => (divisors[i] ? score / divisors[i] : Number.NEGATIVE_INFINITY));
    const cell = label * divisors.length + argmax(adjusted);
    confusion.set(cell, (confusion.get(cell) ?? 0) + 1);
  }
  return sparseOfMap(confusion);
}
