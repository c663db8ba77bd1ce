// Regression: each sample has a number, such as an age, a price or a share. The network learns it in standard
// deviations from the mean of the training labels, so that one learning rate fits every unit, and its last layer gives
// it back in theirs.

import { ThawError } from '../../errors/thaw-error.ts';
import { figureText } from '../../text/number-text.ts';
import { type ErrorLoss, errorLosses, lossOfErrors } from '../error-losses.ts';
import type { Objective, OutputScale, TrainingLabels } from '../objective.ts';
import { errorCounting, errorDetails, errorMetrics, errorProblem, errorsAtScale } from './errors.ts';

export const oneNumber: Objective<number> = {
  labels: 'numbers',
  losses: errorLosses,
  metrics: {
    mae: { title: 'mean error', better: 'less', shown: 'number' },
    r2: { title: 'R²', better: 'more', shown: 'number' },
  },
  output: (labels) => [
    { kind: 'dense', units: 1, activation: 'linear', useBias: true },
    { kind: 'rescaling', ...scaleOf(labels) },
  ],
  learning: {
    ending: () => 'Rescaling',
    addTarget(row, label, { share, scale: { scale, offset } }) {
      row[0] = (row[0] as number) + (share * (label - offset)) / scale;
    },
    losses: (ops, { outputs, targets }, loss) => lossOfErrors(ops, ops.sub(outputs, targets), loss as ErrorLoss),
  },
  evaluation: {
    ...{ counting: errorCounting, problem: errorProblem, metrics: errorMetrics, details: errorDetails },
    atScale: errorsAtScale,
  },
  answers: {
    output: 'the number, in the unit of the labels',
    headings: [['answer', '']],
    answer(sample, [value = Number.NaN]) {
      if (Number.isFinite(value)) return { fields: { value }, shown: [[figureText(value), '']] };
      throw new ThawError('NonFinite', `${sample}: the answer is ${value}`);
    },
  },
};

/** Standard deviation and mean of the labels. Throws DataInvalid where all labels are the same. */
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
    `spec.data.source: found the label ${values[0]} for every training sample; expected numbers that differ`,
  );
}
