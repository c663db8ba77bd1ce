// Pads metrics to fixed widths, so that the terminal's columns stay aligned.

import { metricValueText, shareText } from '@thaw/common/text/number-text.ts';
import { mainMetric, metricText } from '@thaw/results/metric-text.ts';

/** A loss in six characters: 0.4312, 12.346, 1234.5, 1.2e+7. */
export function lossCell(value: number): string {
  return metricValueText(value).padStart(6);
}

/** A ratio in seven characters: `  9.1 %`. */
export function shareCell(ratio: number): string {
  return shareText(ratio).padStart(7);
}

/**
 * Formats the loss and the main metric in at least 13 characters. `monitored` is the metric that selects the best epoch.
 */
export function metricCells(metrics: { readonly loss: number }, monitored?: string): string {
  return `${lossCell(metrics.loss)} ${mainCell(metrics, monitored)}`;
}

/** Formats the main metric in seven characters, blank if only the loss is known. */
export function mainCell(metrics: object, monitored?: string): string {
  const main = mainMetric(metrics, monitored);
  return (main ? metricText(main.name, main.value) : '').padStart(7);
}

/** The loss and the main metric with their names, aligned below each other: "loss 0.1234  accuracy   96.1 %". */
export function titledCells(metrics: { readonly loss: number }, monitored?: string): string {
  const main = mainMetric(metrics, monitored);
  return `loss ${lossCell(metrics.loss)}${main ? `  ${main.title} ${mainCell(metrics, monitored)}` : ''}`;
}
