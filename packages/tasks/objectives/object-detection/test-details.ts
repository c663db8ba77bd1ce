// Builds detection test details for the report: per-class AP, and precision and recall at different confidence
// thresholds.

import { plural } from '@thaw/common/text/number-text.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { meanOf } from '../../evaluation/mean.ts';
import { type CurvePoint, type MetricTable, metricCell, type TestDetails } from '../../evaluation/test-details.ts';
import type { TestedSamples } from '../objective.ts';
import { averagePrecisions, objectsOf } from './average-precision.ts';
import type { DetectionTask } from './detection-task.ts';
import { precisionRecallCurve, predictionCounts } from './operating-point.ts';

const confidenceThresholds = [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9, 0.95, 0.99];

export function detectionDetails(
  detection: DetectionTask,
  sums: EvaluationSums,
  { names, ids, confidenceThreshold, isPooled }: TestedSamples,
): TestDetails {
  const threshold = confidenceThreshold ?? detection.defaultConfidenceThreshold;
  const curve = precisionRecallCurve(sums);
  const at = isPooled ? "each fold's confidence threshold" : `confidence ${threshold}`;
  return {
    worstMistakes: (sums.kept.mistakes?.samples ?? []).map(({ sample, rank }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      prediction: `${plural(rank, detection.noun)} missed or falsely detected`,
    })),
    tables: [
      { title: `Metrics per class; precision and recall at ${at}`, ...classTable(detection, sums, names) },
      scoreTable(curve),
    ],
    ...(!isPooled && {
      operatingPoint: { threshold, isTuned: confidenceThreshold !== undefined, ...predictionCounts(sums) },
    }),
    precisionRecall: thinned(curve),
  };
}

/** Keeps the first point of each percent of recall. */
function thinned(curve: readonly CurvePoint[]): CurvePoint[] {
  return curve.filter(({ recall }, i) => Math.floor(100 * recall) > Math.floor(100 * (curve[i - 1]?.recall ?? -1)));
}

function classTable(
  { noun, iou50Index, averaged = (all) => all }: DetectionTask,
  sums: EvaluationSums,
  names: readonly string[],
): Omit<MetricTable, 'title'> {
  const objects = objectsOf(sums, names.length);
  const precisions = averagePrecisions(sums.counts, names.length);
  const rows = names.map((name, label) => {
    const all = precisions[label];
    const { precision, recall, labeled } = predictionCounts(sums, label);
    const ratios = [all?.[iou50Index], all && meanOf(averaged(all)), precision, recall];
    // A stored fold may have only the counts of mAP.
    return [name, Math.max(labeled, objects[label] ?? 0), ...ratios.map(metricCell)];
  });
  return { columns: ['class', `${noun}s`, 'AP50', 'AP', 'precision', 'recall'], rows };
}

/** Builds a table, pooled over all classes, for choosing another confidence threshold. */
function scoreTable(curve: readonly CurvePoint[]): MetricTable {
  const rows = confidenceThresholds.map((score) => {
    const { precision, recall = 0 } = curve.findLast(({ threshold }) => threshold >= score) ?? {};
    return [`from ${score}`, metricCell(precision), metricCell(recall)];
  });
  return { title: 'Precision and recall by confidence threshold', columns: ['score', 'precision', 'recall'], rows };
}
