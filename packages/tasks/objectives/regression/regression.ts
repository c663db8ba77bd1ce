// Regression: each sample has a numeric target, such as an age or a price. Targets are standardized with the training
// set's mean and standard deviation, so one learning rate works for any unit. The last layer converts predictions back
// to the original unit.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { metricValueText } from '@thaw/common/text/number-text.ts';
import type { OutputScale } from '@thaw/graph/output-spec.ts';
import { type ErrorLoss, errorLosses, lossOfErrors } from '../error-losses.ts';
import type { Objective, TrainingLabels } from '../objective.ts';
import { errorAccumulator, errorDetails, errorMetrics, errorProblem, errorsAtScale } from './metrics.ts';

export const regression: Objective<number> = {
  labels: 'numbers',
  losses: errorLosses,
  metrics: {
    mae: { title: 'MAE', about: 'mean absolute error', better: 'less', shown: 'number' },
    r2: { title: 'R²', better: 'more', shown: 'number', mayBeNegative: true },
  },
  output: (labels) => [
    { kind: 'dense', units: 1, activation: 'linear', useBias: true },
    { kind: 'rescaling', ...scaleOf(labels) },
  ],
  linearProbe: {},
  learning: {
    outputActivation: () => 'Rescaling',
    addTarget(row, label, { share, scale: { scale, offset } }) {
      row[0] = (row[0] as number) + (share * (label - offset)) / scale;
    },
    losses: (ops, { outputs, targets }, loss) => lossOfErrors(ops, ops.sub(outputs, targets), loss as ErrorLoss),
  },
  evaluation: {
    accumulator: errorAccumulator,
    problem: errorProblem,
    metrics: errorMetrics,
    details: errorDetails,
    trivialBaseline: ({ count }) =>
      count > 1 ? { predictor: 'always predicting the mean', metric: 'r2', value: 0 } : undefined,
    atScale: errorsAtScale,
  },
  predictions: {
    output: 'the predicted value, in the unit of the labels',
    headings: [['prediction', '']],
    format(sample, [value = Number.NaN]) {
      if (Number.isFinite(value)) return { fields: { value }, shown: [[metricValueText(value), '']] };
      throw new ThawError('NonFinite', `${sample}: the prediction is ${value}`);
    },
  },
};

/** Standard deviation and mean of the labels. Throws DataInvalid if all labels are the same. */
function scaleOf({ values }: TrainingLabels): OutputScale {
  let sum = 0;
  for (const value of values) sum += value;
  const offset = sum / values.length;
  let squares = 0;
  for (const value of values) squares += (value - offset) ** 2;
  const scale = Math.sqrt(squares / values.length);
  if (scale > 0) return { scale, offset };
  throw new ThawError(
    'DataInvalid',
    `spec.data.source: found the label ${values[0]} for every training sample; expected different values`,
  );
}
