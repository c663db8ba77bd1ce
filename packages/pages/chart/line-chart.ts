// SVG line chart over epochs or steps, with stage bands, a marker for the selected epoch and a tooltip per point.
// Colors are CSS classes (chart-style.ts), so one SVG works in light, dark and print.

import { type Insert, type Markup, markup } from '../markup.ts';
import { type Axis, axisOf, integerTicks, scaleOf } from './axis.ts';
import { type Point, thinPoints } from './thin-points.ts';

export interface ChartText {
  /** Unique in the whole page, because the title and the description are referred to by it. */
  readonly id: string;
  readonly title: string;
  /** Describes the data for screen readers. */
  readonly description: string;
}

export interface LineChart extends ChartText {
  readonly series: readonly Series[];
  /** Stages, in order. Points may lie before the first one. */
  readonly bands: readonly Band[];
  /** The epoch whose weights were chosen. */
  readonly mark: { readonly x: number; readonly label: string } | null;
  readonly yText: (value: number) => string;
  /** Label of the x axis; "epoch" by default. */
  readonly xName?: string;
  /** Names a position in tooltips. By default, `xName` and the number. */
  readonly xText?: (x: number) => string;
}

export interface Series {
  readonly name: string;
  /** Color and dash pattern from chart-style.ts: line-1 to line-3. */
  readonly style: 1 | 2 | 3;
  /** Points in the order of x. */
  readonly points: readonly Point[];
  /** The x values of highlighted points: the best epoch of each stage. */
  readonly highlights: readonly number[];
  /** Whether to draw the line in the background, thin and without dots. */
  readonly isFaint?: boolean;
}

export interface Band {
  readonly name: string;
  /** First and last x. */
  readonly from: number;
  readonly to: number;
}

export const chartWidth = 400;
const chartHeight = 250;
const plot = { left: 50, right: 388, top: 30, bottom: 214 } as const;
const ticksMax = 6;
const pointsDrawnMax = 300;
/** Maximum number of points that get a dot. More dots would hide the line. */
const dotsMax = 60;
const bandCharacterWidth = 6.4;

/** Scales from data coordinates to SVG pixels. */
interface Frame {
  readonly x: (value: number) => number;
  readonly y: (value: number) => number;
}

export function lineChart(chart: LineChart): Markup {
  const { id, title, description, series, bands, mark, xName = 'epoch', xText = (x) => `${xName} ${x}` } = chart;
  const drawn = series.map(drawnSeries);
  const values = drawn.flatMap((one) => one.drawn.map(({ y }) => y));
  const axis = axisOf(values, ticksMax);
  const [first, last] = extentOf(chart);
  const x = scaleOf([first - 0.5, last + 0.5], [plot.left, plot.right]);
  const y = scaleOf([axis.low, axis.high], [plot.bottom, plot.top]);
  const frame = { x, y };
  return markup`<svg class="chart" viewBox="0 0 ${chartWidth} ${chartHeight}" role="img" aria-labelledby="${id}-title ${id}-about">
<title id="${id}-title">${title}</title><desc id="${id}-about">${description}</desc>
${bands.map((band, i) => bandMarkup(band, i, frame))}${yAxis(axis, frame, chart.yText)}${xAxis(first, last, { ...frame, xName })}
${mark ? markMarkup(mark, frame) : null}${drawn.map((one) => seriesMarkup(one, frame, { ...chart, xText }))}
</svg>`;
}

/** The first and the last x of all bands and points. */
function extentOf({ bands, series }: LineChart): readonly [number, number] {
  const bandEdges = bands.flatMap(({ from, to }) => [from, to]);
  const seriesEnds = series.flatMap(({ points }) => [...points.slice(0, 1), ...points.slice(-1)]).map(({ x }) => x);
  const all = [...bandEdges, ...seriesEnds];
  return all.length === 0 ? [0, 1] : [Math.min(...all), Math.max(...all)];
}

function bandMarkup({ name, from, to }: Band, index: number, { x }: Frame): Markup {
  const [left, right] = [x(from - 0.5), x(to + 0.5)];
  const charactersMax = Math.floor((right - left - 4) / bandCharacterWidth);
  const label =
    charactersMax >= name.length
      ? name
      : charactersMax >= 4
        ? `${name.slice(0, charactersMax - 1)}…`
        : charactersMax >= 2
          ? `${index + 1}`
          : '';
  const [width, middle] = [px(right - left), px((left + right) / 2)];
  return markup`<g><title>stage ${index + 1}: ${name}</title><rect class="band-${index % 2}" x="${px(left)}" y="${plot.top - 20}" width="${width}" height="${plot.bottom - plot.top + 20}"/>
<text class="band-name" x="${middle}" y="${plot.top - 7}" text-anchor="middle">${label}</text></g>`;
}

function yAxis({ ticks }: Axis, { y }: Frame, text: (value: number) => string): Insert {
  return ticks.map(
    (tick) =>
      markup`<line class="grid" x1="${plot.left}" x2="${plot.right}" y1="${px(y(tick))}" y2="${px(y(tick))}"/><text class="tick" x="${plot.left - 6}" y="${px(y(tick) + 4)}" text-anchor="end">${text(tick)}</text>`,
  );
}

interface NamedFrame extends Frame {
  readonly xName: string;
}

function xAxis(first: number, last: number, { x, xName }: NamedFrame): Insert {
  const ticks = integerTicks(first, last, 8).map(
    (tick) => markup`<text class="tick" x="${px(x(tick))}" y="${plot.bottom + 16}" text-anchor="middle">${tick}</text>`,
  );
  const middle = px((plot.left + plot.right) / 2);
  return [ticks, markup`<text class="axis" x="${middle}" y="${chartHeight - 4}" text-anchor="middle">${xName}</text>`];
}

function markMarkup({ x: at, label }: NonNullable<LineChart['mark']>, { x }: Frame): Markup {
  const left = px(x(at));
  return markup`<g><title>${label}</title><line class="mark" x1="${left}" x2="${left}" y1="${plot.top}" y2="${plot.bottom}"/></g>`;
}

interface DrawnSeries extends Series {
  /** The downsampled points, including the minimum and maximum. */
  readonly drawn: readonly Point[];
}

function drawnSeries(series: Series): DrawnSeries {
  const finite = series.points.filter(({ y }) => Number.isFinite(y));
  return { ...series, drawn: thinPoints(finite, pointsDrawnMax) };
}

function seriesMarkup(
  { name, style, points, highlights, drawn, isFaint }: DrawnSeries,
  frame: Frame,
  { xText, yText }: Required<Pick<LineChart, 'xText' | 'yText'>>,
): Insert {
  const path = drawn.map(({ x, y }, i) => `${i === 0 ? 'M' : 'L'}${px(frame.x(x))} ${px(frame.y(y))}`).join('');
  if (isFaint) return markup`<path class="faint" d="${path}"><title>${name}</title></path>`;
  const shown = points.length <= dotsMax ? drawn : drawn.filter(({ x }) => highlights.includes(x));
  const dots = shown.map(({ x, y }) => {
    const isBest = highlights.includes(x);
    const tooltip = `${xText(x)}, ${name}: ${yText(y)}${isBest ? ' (best of its stage)' : ''}`;
    return markup`<circle class="${isBest ? 'best' : 'dot'} line-${style}" cx="${px(frame.x(x))}" cy="${px(frame.y(y))}" r="${isBest ? 4.5 : 2.2}"><title>${tooltip}</title></circle>`;
  });
  return [markup`<path class="line line-${style}" d="${path}"/>`, dots];
}

/** Rounds pixels to a tenth. */
export function px(value: number): number {
  return Math.round(value * 10) / 10;
}
