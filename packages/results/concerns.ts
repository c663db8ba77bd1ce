// Flags a test result that is no better than a trivial baseline or than chance, and describes its uncertainty. Pure.

import { plural } from '@thaw/common/text/number-text.ts';
import { isLowerBetter, modalityOf, nounOf } from '@thaw/tasks/tasks.ts';
import { mainMetric, metricsIn, metricText, metricTitle } from './metric-text.ts';
import type { Concern, Report } from './report.ts';

type Tested = Pick<Report, 'test' | 'baseline'>;

export function concernsOf(report: Tested): Concern[] {
  if (report.test.count === 0) return [];
  return [leakConcern(report), baselineConcern(report), pretrainedConcern(report), lossConcern(report)].filter(
    (one) => one !== null,
  );
}

function leakConcern({ test: { leaked } }: Tested): Concern | null {
  if (!leaked) return null;
  const found = `the official split leaks: training samples are related to ${plural(leaked, 'test sample')}`;
  return { kind: 'leakyOfficialSplit', reason: `${found}, so the test metrics overstate the results on new data` };
}

/** A model that closes less than this share of the gap between the baseline and a perfect score is no better. */
const gainMin = 0.01;

function baselineConcern({ test }: Tested): Concern | null {
  if (!test.trivialBaseline) return null;
  const { predictor, metric, value: trivial } = test.trivialBaseline;
  const value = metricsIn(test)[metric] ?? Number.NaN;
  const reasonOf = (how: string): string =>
    `${metricTitle(metric)} ${metricText(metric, value)} is ${how} better than ${predictor} (${metricText(metric, trivial)})`;
  if (value < trivial + gainMin * (1 - trivial))
    return { kind: 'noBetterThanBaseline', reason: reasonOf(value > trivial ? 'barely' : 'no') };
  const [low = value] = test.uncertainty?.intervals[metric] ?? [];
  return low < trivial ? { kind: 'withinNoise', reason: reasonOf('not significantly') } : null;
}

function pretrainedConcern({ test, baseline }: Tested): Concern | null {
  const main = mainMetric(test);
  const before = main && baseline?.[main.name];
  if (!main || typeof before !== 'number') return null;
  const { name, title, value } = main;
  if (isLowerBetter(name) ? value < before : value > before) return null;
  const reason = `${title} ${metricText(name, value)} is no better than before training (${metricText(name, before)})`;
  return { kind: 'noBetterThanBaseline', reason };
}

function lossConcern({ test: { loss, chanceLoss } }: Tested): Concern | null {
  if (chanceLoss === undefined || loss <= chanceLoss) return null;
  const found = `the test loss ${metricText('loss', loss)} is worse than chance (${metricText('loss', chanceLoss)})`;
  return { kind: 'lossWorseThanChance', reason: `${found}, so the predicted probabilities are unreliable` };
}

/** Describes the main metric's interval: "accuracy 40.9 % to 92.9 % (95 % confidence, 8 samples)". Null if unknown. */
export function uncertaintyText({ task, test }: Pick<Report, 'task' | 'test'>): string | null {
  const main = mainMetric(test);
  if (!test.uncertainty || !main) return null;
  const { units, intervals } = test.uncertainty;
  const size = plural(units, task && modalityOf(task).windows ? 'video' : nounOf(task));
  const range = intervals[main.name]?.map((end) => metricText(main.name, end)).join(' to ');
  return range
    ? `${main.title} ${range} (95 % confidence, ${size})`
    : `cannot be estimated from ${size}; the result on new data may differ widely`;
}
