// Writes numbers for the terminal: padded, so that columns stay aligned.

import { mainFigure, metricText } from '@thaw/common/results/metric-text.ts';
import { figureText, shareText } from '@thaw/common/text/number-text.ts';

/** A loss in six characters: 0.4312, 12.346, 1234.5, 1.2e+7. */
export function lossText(value: number): string {
  return figureText(value).padStart(6);
}

/** A ratio in seven characters: `  9.1 %`. */
export function percentText(ratio: number): string {
  return shareText(ratio).padStart(7);
}

/** Formats a count with thousands separators: 12,345,678. */
export function groupedText(count: number): string {
  return count.toLocaleString('en-US');
}

/**
 * Formats the loss and the main metric in at least 13 characters. `deciding` is the metric that selects the best epoch.
 */
export function cells(figures: { readonly loss: number }, deciding?: string): string {
  return `${lossText(figures.loss)} ${mainCell(figures, deciding)}`;
}

/** Formats the main metric in seven characters, blank if only the loss is known. */
export function mainCell(figures: object, deciding?: string): string {
  const main = mainFigure(figures, deciding);
  return (main ? metricText(main.name, main.value) : '').padStart(7);
}

/** The loss and the main metric with their names, aligned below each other: "loss 0.1234  accuracy   96.1 %". */
export function titledCells(figures: { readonly loss: number }, deciding?: string): string {
  const main = mainFigure(figures, deciding);
  return `loss ${lossText(figures.loss)}${main ? `  ${main.title} ${mainCell(figures, deciding)}` : ''}`;
}
