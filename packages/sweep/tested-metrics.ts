// The mean and standard deviation of each test metric, for a sweep that tests every trial.

import { sumOf } from '@thaw/common/data/sum.ts';
import { metricText, metricTitle, namedMetricsIn } from '@thaw/results/metric-text.ts';
import type { Trial } from './compare-trials.ts';

export interface TestedMetric {
  /** Name of the metric. */
  readonly name: string;
  readonly mean: number;
  /** Sample standard deviation over the trials; NaN for a single trial. */
  readonly deviation: number;
}

/** Aggregates the metrics of all tested trials; empty if only the best trial is tested. */
export function testedMetrics(trials: readonly Pick<Trial, 'test'>[]): readonly TestedMetric[] {
  const values = new Map<string, number[]>();
  for (const { name, value } of trials.flatMap(({ test }) => namedMetricsIn(test ?? {}))) {
    if (Number.isFinite(value)) values.set(name, [...(values.get(name) ?? []), value]);
  }
  return Array.from(values, ([name, all]) => ({ name, ...spreadOf(all) }));
}

export function spreadOf(values: readonly number[]): Omit<TestedMetric, 'name'> {
  const mean = sumOf(values) / values.length;
  const squares = sumOf(values.map((value) => (value - mean) ** 2));
  return { mean, deviation: Math.sqrt(squares / (values.length - 1)) };
}

/** "93.1 % ± 1.2 %" */
export function spreadText({ name, mean, deviation }: TestedMetric): string {
  return `${metricText(name, mean)} ± ${metricText(name, deviation)}`;
}

/** Formats the main metric: "accuracy 93.1 % ± 1.2 %"; null if no trial was tested. */
export function testedSummary(trials: readonly Pick<Trial, 'test'>[]): string | null {
  const metrics = testedMetrics(trials);
  const main = metrics.find(({ name }) => name !== 'loss') ?? metrics[0];
  return main ? `${metricTitle(main.name)} ${spreadText(main)}` : null;
}
