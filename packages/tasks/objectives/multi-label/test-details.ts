// Builds multi-label test details for the report: per-label metrics and the worst errors.

import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { type MetricTable, metricCell, type TestDetails } from '../../evaluation/test-details.ts';
import type { TestedSamples } from '../objective.ts';
import { f1Of, type LabelMetrics, labelMetrics } from './evaluation.ts';
import { decodeRetainedPrediction } from './retained-predictions.ts';

export function multiLabelDetails(sums: EvaluationSums, tested: TestedSamples): TestDetails {
  const { names, ids } = tested;
  const metrics = labelMetrics(sums, tested);
  const thresholds = metrics.map(({ threshold }) => threshold);
  const listed = (labels: readonly number[]): string =>
    labels.length === 0 ? 'no label' : labels.map((label) => names[label]).join(', ');
  const mistakes = (sums.kept.mistakes?.samples ?? []).flatMap(({ sample, about }) => {
    const { truth, predicted } = decodeRetainedPrediction(about, thresholds);
    if (String(truth) === String(predicted)) return [];
    return [{ id: ids.at(sample) ?? `sample ${sample}`, truth: listed(truth), prediction: listed(predicted) }];
  });
  return { worstMistakes: mistakes, tables: [labelTable(metrics, tested)] };
}

function labelTable(metrics: readonly LabelMetrics[], { names, samples }: TestedSamples): MetricTable {
  const rows = metrics.map((one, label) => {
    const { threshold, support, predicted, right, averagePrecision } = one;
    const measured = [averagePrecision, right / predicted, right / support, f1Of(one)].map(metricCell);
    const trained = samples ? [samples.train[label] ?? 0] : [];
    return [names[label] ?? '', ...measured, Number(threshold.toPrecision(3)), support, ...trained];
  });
  const columns = ['label', 'AP', 'precision', 'recall', 'F1', 'threshold', 'samples'];
  return {
    title: 'Metrics per label',
    columns: samples ? [...columns, 'trained on'] : columns,
    rows,
  };
}
