// Scatter plot of a metric against one setting, with a dot per run. The x axis is categorical or continuous.

import { type Insert, type Markup, markup } from '../markup.ts';
import { axisOf, scaleOf } from './axis.ts';
import { type ChartText, chartWidth, px } from './line-chart.ts';

export interface DotChart extends ChartText {
  readonly dots: readonly Dot[];
  /** Category labels in order; null for a continuous axis. */
  readonly columns: readonly string[] | null;
  /** Whether the x axis is logarithmic. */
  readonly isLogarithmic?: boolean;
  readonly yText: (value: number) => string;
}

export interface Dot {
  /** The value on the axis, or the index of the column. */
  readonly x: number;
  readonly y: number;
  readonly title: string;
  readonly isBest: boolean;
}

const height = 230;
const plot = { left: 56, right: 388, top: 12, bottom: 190 } as const;
const columnCharactersMax = 60;

export function dotChart(chart: DotChart): Markup {
  const { id, title, description, dots, columns, isLogarithmic = false, yText } = chart;
  const axis = axisOf(
    dots.map(({ y }) => y),
    6,
  );
  const y = scaleOf([axis.low, axis.high], [plot.bottom, plot.top]);
  const position = (value: number): number => (isLogarithmic ? Math.log10(value) : value);
  const positions = dots.map((dot) => position(dot.x));
  const ends = columns ? ([-0.5, columns.length - 0.5] as const) : endsOf(positions);
  const x = scaleOf(ends, [plot.left, plot.right]);
  const ticks = columns ? columnTicks(columns, x) : numberTicks(dots, (value) => x(position(value)));
  const grid = axis.ticks.map(
    (tick) =>
      markup`<line class="grid" x1="${plot.left}" x2="${plot.right}" y1="${px(y(tick))}" y2="${px(y(tick))}"/><text class="tick" x="${plot.left - 6}" y="${px(y(tick) + 4)}" text-anchor="end">${yText(tick)}</text>`,
  );
  const drawn = dots.toSorted((a, b) => Number(a.isBest) - Number(b.isBest));
  return markup`<svg class="chart" viewBox="0 0 ${chartWidth} ${height}" role="img" aria-labelledby="${id}-title ${id}-about">
<title id="${id}-title">${title}</title><desc id="${id}-about">${description}</desc>
${grid}${ticks}${drawn.map(
  (dot) =>
    markup`<circle class="${dot.isBest ? 'best line-2' : 'soft-1'}" cx="${px(x(position(dot.x)))}" cy="${px(y(dot.y))}" r="${dot.isBest ? 5 : 4}"><title>${dot.title}</title></circle>`,
)}
</svg>`;
}

/** Both ends of the axis, a little beyond the outermost values. */
function endsOf(positions: readonly number[]): readonly [number, number] {
  const [low, high] = [Math.min(...positions), Math.max(...positions)];
  const margin = (high - low || 1) / 20;
  return [low - margin, high + margin];
}

function columnTicks(columns: readonly string[], x: (value: number) => number): Insert {
  const charactersPerLabel = Math.max(3, Math.floor(columnCharactersMax / columns.length));
  return columns.map((name, column) => {
    const shown = name.length > charactersPerLabel ? `${name.slice(0, charactersPerLabel - 1)}…` : name;
    return markup`<text class="tick" x="${px(x(column))}" y="${plot.bottom + 16}" text-anchor="middle"><title>${name}</title>${shown}</text>`;
  });
}

function numberTicks(dots: readonly Dot[], x: (value: number) => number): Insert {
  const values = dots.map((dot) => dot.x);
  return [Math.min(...values), Math.max(...values)].map(
    (value, end) =>
      markup`<text class="tick" x="${px(x(value))}" y="${plot.bottom + 16}" text-anchor="${end === 0 ? 'start' : 'end'}">${Number(value.toPrecision(3))}</text>`,
  );
}
