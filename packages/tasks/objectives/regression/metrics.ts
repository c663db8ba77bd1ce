// Regression metrics: MAE, R² and error quantiles. Errors are accumulated in standard deviations of the training
// labels, so that they fit fixed point in any unit, and are reported in the labels' unit.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { metricValueText } from '@thaw/common/text/number-text.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { OutputScale, OutputSpec } from '@thaw/graph/output-spec.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { type EvaluationSums, problemInParts } from '../../evaluation/evaluation-sums.ts';
import type { Metrics } from '../../evaluation/measurements.ts';
import { type SparseCounts, sparseOfMap, sparseProblem, totalOf } from '../../evaluation/sparse-counts.ts';
import type { MetricTable, TestDetails } from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';
import type { Accumulator, EvaluationRequest, Expected, TestedSamples } from '../objective.ts';

/** Maximum error in standard deviations. Larger squares could not be summed exactly over a large split. */
const deviationsMax = 2 ** 10;
/** The error histogram has eight cells per octave, starting at 2^-10 standard deviations. */
const cellsPerOctave = 8;
const cells = 1 + 20 * cellsPerOctave;
const sums = ['absoluteError', 'squaredError', 'label', 'squaredLabel'] as const;

export function errorAccumulator({ scale: { scale, offset }, isTest }: EvaluationRequest): Accumulator<number> {
  return {
    add(part, { sample, label, outputs: [prediction = Number.NaN] }) {
      const error = Math.abs(prediction - label) / scale;
      const deviation = (label - offset) / scale;
      if (!(error <= deviationsMax && Math.abs(deviation) <= deviationsMax))
        throw outOfRangeError({ sample, label, prediction });
      part.add('absoluteError', error);
      part.add('squaredError', error ** 2);
      part.add('label', deviation);
      part.add('squaredLabel', deviation ** 2);
      if (!isTest) return;
      part.count('errors', cellOf(error));
      part.keep('mistakes', { sample, rank: error, about: { truth: label, prediction } });
    },
    counts: () => ({}),
  };
}

function outOfRangeError({
  sample,
  label,
  prediction,
}: {
  sample: number;
  label: number;
  prediction: number;
}): ThawError {
  return new ThawError(
    'NonFinite',
    `sample ${sample} has the label ${label} and the prediction ${prediction}; expected both within ${deviationsMax} standard ` +
      'deviations of the training labels. Fix the label or, if training diverged, lower learningRate or gradientClip',
  );
}

function cellOf(error: number): number {
  return Math.min(cells - 1, Math.max(0, Math.ceil(cellsPerOctave * (Math.log2(error) + 10))));
}

export function errorProblem(evaluated: Evaluated__Output, { samples }: Expected): string | null {
  return problemInParts(evaluated, samples, ({ count, sums: found, counts: { errors = noCounts } }) => {
    const missing = sums.find((name) => !(name in found));
    return (
      (count > 0 && missing ? `has no sum of ${missing}` : null) ??
      sparseProblem(errors, cells) ??
      (totalOf(errors) > count ? `has ${totalOf(errors)} errors for ${count} samples` : null)
    );
  });
}

/** Returns MAE and the coefficient of determination, R². R² is 0 if all labels of the split are equal. */
export function errorMetrics({ sums, count }: EvaluationSums, { scale }: OutputSpec): Metrics {
  const mean = (name: string): number => (count === 0 ? 0 : (sums[name] ?? 0) / fixedPointScale / count);
  const variance = mean('squaredLabel') - mean('label') ** 2;
  return {
    loss: mean('loss'),
    mae: mean('absoluteError') * scale.scale,
    r2: variance > 0 ? 1 - mean('squaredError') / variance : 0,
    count,
  };
}

/** Converts sums from one training set's standardization to another's. The loss is unchanged. */
export function errorsAtScale(
  { sums, counts, ...others }: EvaluationSums,
  { from, to }: { readonly from: OutputScale; readonly to: OutputScale },
): EvaluationSums {
  const [ratio, shift] = [from.scale / to.scale, (from.offset - to.offset) / to.scale];
  const { absoluteError = 0, squaredError = 0, label = 0, squaredLabel = 0 } = sums;
  const all = others.count * fixedPointScale;
  const scaled = {
    absoluteError: absoluteError * ratio,
    squaredError: squaredError * ratio ** 2,
    label: label * ratio + all * shift,
    squaredLabel: squaredLabel * ratio ** 2 + 2 * label * ratio * shift + all * shift ** 2,
  };
  const cellShift = Math.round(cellsPerOctave * Math.log2(ratio));
  const { errors = noCounts } = counts;
  const cellAt = (cell: number): number => Math.min(cells - 1, Math.max(0, cell + cellShift));
  const found = new Map<number, number>();
  for (const [i, cell] of errors.cells.entries())
    found.set(cellAt(cell), (found.get(cellAt(cell)) ?? 0) + (errors.counts[i] as number));
  return {
    ...others,
    sums: { ...sums, ...Object.fromEntries(Object.entries(scaled).map(([name, sum]) => [name, Math.round(sum)])) },
    counts: { ...counts, errors: sparseOfMap(found) },
  };
}

export function errorDetails({ kept, counts, count }: EvaluationSums, { ids, scale }: TestedSamples): TestDetails {
  const { samples = [] } = kept.mistakes ?? {};
  return {
    worstMistakes: samples.map(({ sample, about: { truth = Number.NaN, prediction = Number.NaN } }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      truth: String(truth),
      prediction: metricValueText(prediction),
    })),
    tables: [errorTable(counts.errors ?? noCounts, { count, unit: scale.scale })],
  };
}

function errorTable(
  errors: SparseCounts,
  { count, unit }: { readonly count: number; readonly unit: number },
): MetricTable {
  const rows = [0.5, 0.9, 0.99].map((share) => {
    let cumulative = 0;
    const last = errors.counts.findIndex((samples) => {
      cumulative += samples;
      return cumulative >= share * count;
    });
    const most = 2 ** ((errors.cells[last] ?? 0) / cellsPerOctave - 10) * unit;
    return [`${share * 100} % of the samples`, metricValueText(most)];
  });
  return {
    title: 'Absolute error quantiles (accurate to 10 %)',
    columns: ['of', 'at most'],
    rows: count === 0 ? [] : rows,
  };
}
