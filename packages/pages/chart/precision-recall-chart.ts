// A detector's precision-recall curve, with a ring at the model's confidence threshold.

import { operatingPointText } from '@thaw/results/metric-text.ts';
import type { CurvePoint, OperatingPoint } from '@thaw/tasks/evaluation/test-details.ts';
import { type Markup, markup } from '../markup.ts';
import { scaleOf } from './axis.ts';

const plot = { left: 62, right: 380, top: 10, bottom: 214 } as const;
const ticks = [0, 0.2, 0.4, 0.6, 0.8, 1] as const;

const x = (recall: number): string => scaleOf([0, 1], [plot.left, plot.right])(recall).toFixed(1);
const y = (precision: number): string => scaleOf([0, 1], [plot.bottom, plot.top])(precision).toFixed(1);

export function precisionRecallChart(curve: readonly CurvePoint[], chosen?: OperatingPoint): Markup {
  const path = curve.map(({ recall, precision }, i) => `${i === 0 ? 'M' : 'L'}${x(recall)} ${y(precision)}`).join('');
  const grid = ticks.map((tick) => {
    const text = `${Math.round(100 * tick)} %`;
    return markup`<line class="grid" x1="${plot.left}" x2="${plot.right}" y1="${y(tick)}" y2="${y(tick)}"/><text class="tick" x="${plot.left - 6}" y="${y(tick)}" dy="4" text-anchor="end">${text}</text><text class="tick" x="${x(tick)}" y="${plot.bottom + 16}" text-anchor="middle">${text}</text>`;
  });
  const dots = curve.map((point) => dot({ ...point, threshold: Number(point.threshold.toFixed(4)) }, 'dot line-2', 2));
  return markup`<svg class="chart" viewBox="0 0 400 250" role="img" aria-labelledby="chart-pr-title chart-pr-about">
<title id="chart-pr-title">Precision-recall curve</title><desc id="chart-pr-about">Precision versus recall as the confidence threshold falls.</desc>
${grid}<path class="line line-2" d="${path}"/>${dots}${chosen ? dot(chosen, 'best line-1', 5) : null}
<text class="axis" x="${x(0.5)}" y="246" text-anchor="middle">recall${chosen?.predicted ? ` (the ring marks confidence ${chosen.threshold})` : ''}</text>
<text class="axis" transform="translate(12 ${y(0.5)}) rotate(-90)" text-anchor="middle">precision</text>
</svg>`;
}

function dot(point: Pick<OperatingPoint, keyof CurvePoint>, style: string, radius: number): Markup | null {
  const { precision, recall } = point;
  if (precision === null || recall === null) return null;
  return markup`<circle class="${style}" cx="${x(recall)}" cy="${y(precision)}" r="${radius}"><title>${operatingPointText(point)}</title></circle>`;
}
