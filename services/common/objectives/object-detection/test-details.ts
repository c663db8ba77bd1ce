// Builds detection test details for the report: per-class AP, and precision and recall at different confidence
// thresholds.

import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import type { MetricTable, TestDetails } from '../../results/report.ts';
import { none, plural } from '../../text/number-text.ts';
import type { TestedSamples } from '../objective.ts';
import { averagePrecisions, detectionsAtThreshold, meanPrecision, objectsOf } from './average-precision.ts';
import type { DetectionTask } from './detection-task.ts';

const confidenceThresholds = [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9];

export function detectionDetails(
  detection: DetectionTask,
  sums: EvaluationSums,
  { names, ids }: TestedSamples,
): TestDetails {
  return {
    worstMistakes: (sums.kept.mistakes?.samples ?? []).map(({ sample, rank }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      prediction: `${plural(rank, detection.noun)} missed or falsely detected`,
    })),
    tables: [classTable(detection, sums, names), scoreTable(detection, sums, names.length)],
  };
}

function classTable(
  { noun, iou50Index, defaultConfidenceThreshold }: DetectionTask,
  sums: EvaluationSums,
  names: readonly string[],
): MetricTable {
  const objects = objectsOf(sums, names.length);
  const precisions = averagePrecisions(sums.counts, names.length);
  const found = detectionsAtThreshold(sums.counts, defaultConfidenceThreshold, iou50Index);
  const rows = names.map((name, label) => {
    const all = precisions[label] ?? [];
    const mean = all.length === 0 ? undefined : meanPrecision(all);
    const { right = 0, all: predicted = 0 } = found.get(label) ?? {};
    const shares = [right / predicted, right / (objects[label] ?? 0)];
    return [name, objects[label] ?? 0, ...[all[iou50Index], mean, ...shares].map(text)];
  });
  const columns = ['class', `${noun}s`, 'AP50', 'AP', 'precision', 'recall'];
  return {
    title: `Metrics per class; precision and recall at confidence ${defaultConfidenceThreshold}`,
    columns,
    rows,
  };
}

/** Builds a table, pooled over all classes, for choosing the confidence threshold. */
function scoreTable({ iou50Index }: DetectionTask, sums: EvaluationSums, classes: number): MetricTable {
  const objects = objectsOf(sums, classes).reduce((sum, one) => sum + one, 0);
  const rows = confidenceThresholds.map((score) => {
    const found = [...detectionsAtThreshold(sums.counts, score, iou50Index).values()];
    const right = found.reduce((sum, one) => sum + one.right, 0);
    const all = found.reduce((sum, one) => sum + one.all, 0);
    return [`from ${score.toFixed(1)}`, text(right / all), text(right / objects)];
  });
  return { title: 'Precision and recall by confidence threshold', columns: ['score', 'precision', 'recall'], rows };
}

function text(value: number | undefined): string | number {
  return value === undefined || Number.isNaN(value) ? none : Number(value.toFixed(3));
}
