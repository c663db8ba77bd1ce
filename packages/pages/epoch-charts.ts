// Charts of losses, accuracies and the learning rate over the epochs, with the stages as a background. The report and
// the live page share them.

import { shortText } from '@thaw/common/text/number-text.ts';
import { epochText, type StageStart } from '@thaw/results/epoch-numbers.ts';
import { mainMetric, namedMetricsIn } from '@thaw/results/metric-text.ts';
import type { EpochMetrics } from '@thaw/results/run-summary.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { ClassifierMetrics } from '@thaw/tasks/evaluation/measurements.ts';
import { legend } from './chart/legend.ts';
import { type Band, type LineChart, lineChart, type Series } from './chart/line-chart.ts';
import type { Point } from './chart/thin-points.ts';
import { type Markup, markup } from './markup.ts';
import { note } from './parts.ts';

export interface ChartedRun {
  readonly epochs: readonly EpochMetrics[];
  /** Stages in the order in which they were trained. */
  readonly stages: readonly ChartedStage[];
  /** Number of the epoch whose weights were exported, counted over the whole job; null while none were. */
  readonly chosenEpoch: number | null;
}

export interface ChartedStage extends StageStart {
  /** The stage's best epoch, counted over the whole job; null before its first evaluation. */
  readonly bestEpoch: number | null;
}

export type ChartsFrame = Pick<LineChart, 'bands' | 'mark'> & Required<Pick<LineChart, 'xName' | 'xText'>>;

export interface EpochCharts {
  readonly charts: readonly Markup[];
  readonly legend: Markup;
}

/** Renders the charts and their legend. `more` adds further charts. */
export function chartsMarkup({ charts, legend }: EpochCharts, more: readonly Markup[] = []): Markup {
  return markup`<div class="charts">${[...charts, ...more]}</div>${legend}`;
}

export function epochCharts(run: ChartedRun): EpochCharts {
  const { epochs, stages } = run;
  const frame = chartsFrame(run);
  const bests = stages.flatMap(({ bestEpoch }) => (bestEpoch === null ? [] : [bestEpoch + 1]));
  const training = seriesOf('training', 1, epochs, []);
  const validation = seriesOf('validation', 2, epochs, bests);
  const loss = [training(({ loss }) => loss), validation((epoch) => epoch.validation?.loss)];
  const main = mainMetric(epochs.findLast(({ validation }) => validation)?.validation ?? { accuracy: 0 });
  const metricOf = (metrics: object | null): number | undefined =>
    namedMetricsIn(metrics ?? {}).find(({ name }) => name === main?.name)?.value;
  const trainingSeries = epochs.some((epoch) => metricOf(epoch) !== undefined) ? [training(metricOf)] : [];
  const rate = [seriesOf('learning rate', 3, epochs, [])(({ learningRate }) => learningRate)];
  const charts = [
    lossChart(loss, frame),
    ...(main
      ? [
          chartMarkup(capitalized(main.title), {
            id: `chart-${main.name}`,
            series: [...trainingSeries, validation(({ validation }) => metricOf(validation))],
            yText: main.shown === 'percent' ? percentTick : shortText,
            ...frame,
          }),
        ]
      : []),
    chartMarkup("Learning rate at each epoch's end", { id: 'chart-rate', series: rate, yText: shortText, ...frame }),
  ];
  const legendMarkup = legend([
    { name: 'training', swatch: { kind: 'line', style: 1 } },
    { name: 'validation', swatch: { kind: 'line', style: 2 } },
    { name: 'best epoch of a stage', swatch: { kind: 'best', style: 2 } },
    ...chosenLegend(run),
  ]);
  return { charts, legend: legendMarkup };
}

/** The legend's entry for the exported epoch, if there is one. */
export function chosenLegend(run: ChartedRun) {
  if (run.chosenEpoch === null) return [];
  return [{ name: `tested and exported (${epochText(run, run.chosenEpoch)})`, swatch: { kind: 'mark' } } as const];
}

/** Explains why a curve can have its best value before the epoch that is marked as the best. */
export function earlyEpochNotes(stages: readonly Pick<ResolvedStage, 'name' | 'advanceOn'>[]): Markup[] {
  return stages.flatMap(({ name, advanceOn }) => {
    const { minEpochs = 1 } = advanceOn ?? {};
    if (minEpochs <= 1) return [];
    return note(
      `In stage "${name}", an epoch before epoch ${minEpochs} cannot be the best, unless it is the last one (advanceOn.minEpochs). Validation metrics often look best too early, especially on a small validation set.`,
    );
  });
}

/** Minimum number of later losses that define the scale of the loss chart. */
const scalePointsMin = 8;

/** Moves a first epoch's loss to the caption if it would squeeze all other epochs into a third of the chart. */
function lossChart(all: readonly Series[], frame: ChartsFrame): Markup {
  const later = all.flatMap(({ points }) => points.slice(1).map(({ y }) => y)).sort((a, b) => a - b);
  const [least = 0, most = 0] = [later[0], later.at(-1)];
  const isOffScale = ({ points: [first] }: Series): boolean =>
    later.length >= scalePointsMin && first?.x === 1 && first.y - least > 3 * (most - least);
  const omitted = all.filter(isOffScale).map(({ name, points }) => `${name} ${shortText(points[0]?.y ?? 0)}`);
  const series = all.map((one) => (isOffScale(one) ? { ...one, points: one.points.slice(1) } : one));
  const title = omitted.length === 0 ? 'Loss' : `Loss (epoch 1 is off the scale: ${omitted.join(', ')})`;
  return chartMarkup(title, { id: 'chart-loss', series, yText: shortText, ...frame });
}

/** Chart of the accuracy on the previous task, beginning before training. */
export function previousTaskChart(run: ChartedRun, before: ClassifierMetrics): Markup {
  const points = run.epochs.flatMap(({ epoch, retention }) =>
    retention ? [{ x: epoch + 1, y: retention.accuracy }] : [],
  );
  const all = [{ x: 0, y: before.accuracy }, ...points];
  return chartMarkup('Accuracy on the previous task', {
    id: 'chart-forgetting',
    series: [{ name: 'previous task', style: 2, points: all, highlights: [] }],
    yText: percentTick,
    ...chartsFrame(run),
  });
}

/** The stages as a background of the chart, and a mark for the chosen epoch. */
export function chartsFrame(run: ChartedRun): ChartsFrame {
  const { epochs, stages, chosenEpoch } = run;
  const bands = stages.flatMap(({ name }, stage): Band[] => {
    const stageEpochs = epochs.filter((epoch) => epoch.stage === stage);
    const [first, last] = [stageEpochs[0], stageEpochs.at(-1)];
    return first && last ? [{ name, from: first.epoch + 1, to: last.epoch + 1 }] : [];
  });
  const xText = (x: number): string => epochText(run, x - 1);
  const frame = { bands, xName: bands.length > 1 ? 'epochs of all stages' : 'epoch', xText };
  if (chosenEpoch === null) return { ...frame, mark: null };
  const x = chosenEpoch + 1;
  return { ...frame, mark: { x, label: `${xText(x)}: its weights were tested and exported` } };
}

type Chart = Omit<LineChart, 'title' | 'description'> & ChartsFrame;

export function chartMarkup(title: string, chart: Chart): Markup {
  const description = chart.series.map((series) => described(series, chart)).join(' ');
  return markup`<figure><figcaption>${title}</figcaption>${lineChart({ ...chart, title, description })}</figure>`;
}

function described({ name, points }: Series, { xText, yText }: Chart): string {
  const [first, last] = [points[0], points.at(-1)];
  if (!first || !last) return `${name}: no data.`;
  return `${name}: from ${yText(first.y)} in ${xText(first.x)} to ${yText(last.y)} in ${xText(last.x)}.`;
}

/** Returns a function that builds a series with one point per epoch, given an accessor for the metric. */
export function seriesOf(
  name: string,
  style: Series['style'],
  epochs: readonly EpochMetrics[],
  highlights: readonly number[],
) {
  return (metricOf: (epoch: EpochMetrics) => number | undefined): Series => {
    const points: Point[] = [];
    for (const one of epochs) {
      const y = metricOf(one);
      if (y !== undefined) points.push({ x: one.epoch + 1, y });
    }
    return { name, style, points, highlights };
  };
}

/** Leaves mixed-case abbreviations such as mAP and mIoU unchanged. */
function capitalized(title: string): string {
  if (/^.[A-Z]/.test(title)) return title;
  return `${title.charAt(0).toUpperCase()}${title.slice(1)}`;
}

function percentTick(value: number): string {
  return `${shortText(value * 100)} %`;
}
