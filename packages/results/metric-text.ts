// Formats metrics by name, for any task.

import { metricValueText, none, shareText } from '@thaw/common/text/number-text.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import type { OperatingPoint } from '@thaw/tasks/evaluation/test-details.ts';
import type { Metric } from '@thaw/tasks/objectives/objective.ts';
import { metricRules } from '@thaw/tasks/tasks.ts';

export interface NamedMetric extends Metric {
  readonly name: string;
  readonly value: number;
}

/** The metric to show next to the loss: `deciding` if present, otherwise the first; null if there is none. */
export function mainMetric(values: object, deciding?: string): NamedMetric | null {
  const found = namedMetricsIn(values).filter(({ name }) => name !== 'loss');
  return found.find(({ name }) => name === deciding) ?? found[0] ?? null;
}

/** The fields of a record that are metrics, in the order of the objective's `evaluation.metrics`. */
export function namedMetricsIn(values: object): NamedMetric[] {
  return Object.entries(values).flatMap(([name, value]: readonly [string, unknown]) => {
    const metric = metricRules.get(name);
    return metric && typeof value === 'number' ? [{ name, ...metric, value }] : [];
  });
}

/** Extracts one split's metrics from a job's progress, where they are prefixed with the split: validationMacroF1. */
export function metricsOfSplit(
  metrics: Readonly<Record<string, number>>,
  set: 'validation' | 'test',
): MetricValues | null {
  const splitEntries = Object.entries(metrics).flatMap(([name, value]) => {
    const rest = name.startsWith(set) ? name.slice(set.length) : '';
    return rest === '' ? [] : [[`${rest.charAt(0).toLowerCase()}${rest.slice(1)}`, value] as const];
  });
  const values = Object.fromEntries(splitEntries);
  return values.loss === undefined ? null : { ...values, loss: values.loss };
}

/** The loss and other metrics by their names. */
export interface MetricValues {
  readonly loss: number;
  readonly [metric: string]: number;
}

/** The metrics of a record that has other fields too. */
export function metricsIn(record: { readonly loss: number; readonly count: number }): Metrics {
  const named = namedMetricsIn(record).map(({ name, value }) => [name, value] as const);
  return { ...Object.fromEntries(named), loss: record.loss, count: record.count };
}

/** Formats the loss and the main metric: "loss 0.1234, accuracy 96.1 %". */
export function lossSummary(values: { readonly loss: number }): string {
  const main = mainMetric(values);
  return [`loss ${metricValueText(values.loss)}`, ...(main ? [namedMetricText(main)] : [])].join(', ');
}

/** Formats all metrics except the loss. */
export function metricsSummary(values: object): string {
  const others = namedMetricsIn(values).filter(({ name }) => name !== 'loss');
  return others.map(namedMetricText).join(', ');
}

/** Formats all metrics except the loss, each with its value before training: "perplexity 28.1 → 17.6". */
export function metricChangesText(before: Readonly<Record<string, number>>, after: object): string {
  const others = namedMetricsIn(after).filter(({ name }) => name !== 'loss');
  return others
    .map(({ name, title, value }) => {
      const previous = before[name];
      return `${title} ${previous === undefined ? '' : `${metricText(name, previous)} → `}${metricText(name, value)}`;
    })
    .join(', ');
}

export function namedMetricText({ name, title, value }: NamedMetric): string {
  return `${title} ${metricText(name, value)}`;
}

/** Returns the field that marks a test score from an official split with leakage, to store it with the metrics. */
export function leakOf({ leaked }: { readonly leaked?: number | undefined } = {}): { readonly leaked?: number } {
  return leaked ? { leaked } : {};
}

/** The name of such a test set in trackers and in Prometheus, which have no room for a label beside a value. */
export const leakyTest = 'leaky_test';

/** The label that follows a test score from an official split with leakage; empty for any other score. */
export function leakLabel(test: object = {}): string {
  return 'leaked' in test && test.leaked ? ' (leaky official split)' : '';
}

export function metricTitle(name: string): string {
  return metricRules.get(name)?.title ?? name;
}

export function metricText(name: string, value: number): string {
  return metricRules.get(name)?.shown === 'percent' ? shareText(value) : metricValueText(value);
}

/** Formats the difference between two values of a metric: "+4.2 points" or "−0.0310". */
export function metricDeltaText(name: string, change: number): string {
  return metricRules.get(name)?.shown === 'percent' ? `${signed(100 * change, 1)} points` : signed(change, 4);
}

function signed(value: number, digits: number): string {
  const text = Math.abs(value).toFixed(digits);
  return Number(text) === 0 ? '±0' : `${value < 0 ? '−' : '+'}${text}`;
}

/** Formats a detector's operating point: "precision 80.0 %, recall 76.2 % at confidence 0.31". */
export function operatingPointText({
  precision,
  recall,
  threshold,
}: Pick<OperatingPoint, 'precision' | 'recall' | 'threshold'>): string {
  const text = (share: number | null): string => (share === null ? none : shareText(share));
  return `precision ${text(precision)}, recall ${text(recall)} at confidence ${threshold}`;
}
