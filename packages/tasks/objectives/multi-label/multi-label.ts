// Multi-label classification: a sample has any number of labels, including none. Each label has an independent sigmoid
// output and its own decision threshold.

import type { Tags } from '@thaw/common/labels/label.ts';
import { shareText } from '@thaw/common/text/number-text.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { type MetricTable, metricCell, type TestDetails } from '../../evaluation/test-details.ts';
import { type ClassLoss, chanceLoss, classLosses, logitsOfClasses, lossesOfClasses } from '../classification/losses.ts';
import { labeledProbabilities } from '../finite-outputs.ts';
import type { Objective, PredictionFormat, TestedSamples } from '../objective.ts';
import {
  f1Of,
  type LabelMetrics,
  labelMetrics,
  multiLabelAccumulator,
  multiLabelMetrics,
  multiLabelProblem,
  prevalenceBaseline,
} from './evaluation.ts';
import { decodeRetainedPrediction } from './retained-predictions.ts';
import { tuneThresholds } from './thresholds.ts';

/** The default decision threshold. */
const defaultThreshold = 0.5;

/** Formats a multi-label prediction: the labels that reach their thresholds, in descending probability. */
const multiLabelPredictions: PredictionFormat = {
  output:
    'one probability per label, in the order of `labels.json`; a sample has the labels whose probability is at least ' +
    'their threshold in `thresholds.json`',
  headings: [
    ['label', 'prob.'],
    ['next', ''],
  ],
  showsAll: true,
  format(sample, outputs, names, context) {
    const all = labeledProbabilities(sample, outputs, names);
    const predicted = all
      .filter(({ probability }, i) => probability >= (context?.thresholds?.[i] ?? defaultThreshold))
      .sort((a, b) => b.probability - a.probability);
    return {
      fields: {
        labels: predicted.map(({ label }) => label),
        probabilities: Object.fromEntries(all.map(({ label, probability }) => [label, probability])),
      },
      shown: predicted.map(({ label, probability }) => [label, shareText(probability)]),
    };
  },
};

export const multiLabel: Objective<Tags> = {
  labels: 'tags',
  losses: { binaryCrossEntropy: classLosses.binaryCrossEntropy },
  metrics: {
    averagePrecision: {
      title: 'average precision',
      about: 'mean over the labels',
      better: 'more',
      shown: 'percent',
    },
    microF1: { title: 'micro-F1', about: 'pooled over all labels', better: 'more', shown: 'number' },
    macroF1: { title: 'macro-F1', about: 'mean over the classes', better: 'more', shown: 'number' },
  },
  output: ({ names }) => [{ kind: 'dense', units: names.length, activation: 'sigmoid', useBias: true }],
  linearProbe: {},
  learning: {
    outputActivation: () => 'sigmoid',
    addTarget(row, { tags }, { share }) {
      for (const tag of tags) row[tag] = (row[tag] as number) + share;
    },
    losses: (ops, batch, loss) => lossesOfClasses(ops, batch, loss as ClassLoss),
    logitsOf: logitsOfClasses,
  },
  evaluation: {
    accumulator: multiLabelAccumulator,
    problem: multiLabelProblem,
    thresholds: tuneThresholds,
    metrics: multiLabelMetrics,
    trivialBaseline: prevalenceBaseline,
    chanceLoss,
    details: multiLabelDetails,
  },
  predictions: multiLabelPredictions,
};

/** Builds multi-label test details for the report: per-label metrics and the worst errors. */
function multiLabelDetails(sums: EvaluationSums, tested: TestedSamples): TestDetails {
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
