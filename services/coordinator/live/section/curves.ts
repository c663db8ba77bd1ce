// Live learning curves: one point per epoch, as in the report, and the loss per step, which updates during an epoch.

import { secondsText, shortText } from '@thaw/common/text/number-text.ts';
import { lineChart } from '@thaw/pages/chart/line-chart.ts';
import {
  type ChartedRun,
  type ChartedStage,
  chartMarkup,
  chartsFrame,
  chartsMarkup,
  type EpochCharts,
  earlyEpochNotes,
  epochCharts,
  previousTaskChart,
  seriesOf,
} from '@thaw/pages/epoch-charts.ts';
import { type Markup, markup } from '@thaw/pages/markup.ts';
import { note, type Section } from '@thaw/pages/parts.ts';
import { withFirstEpochs } from '@thaw/results/epoch-numbers.ts';
import type { EpochMetrics } from '@thaw/results/run-summary.ts';
import type { JobState } from '../../core/state/state.ts';
import type { LiveData } from '../live-data.ts';

/** Charts over the epochs; null before the first epoch's end. They change only with the events of the run. */
export function drawEpochs(state: JobState, epochs: readonly EpochMetrics[]): EpochCharts | null {
  if (epochs.length === 0) return null;
  const { test, previousTask } = state;
  const run: ChartedRun = { epochs, stages: chartedStages(state), chosenEpoch: test?.epoch ?? null };
  const { charts, legend } = epochCharts(run);
  const times = [seriesOf('time', 3, epochs, [])(({ seconds }) => seconds)];
  const time = { id: 'chart-seconds', series: times, yText: secondsText, ...chartsFrame(run) };
  const retentionCharts = previousTask ? [previousTaskChart(run, previousTask)] : [];
  return { charts: [...charts, ...retentionCharts, chartMarkup('Time per epoch', time)], legend };
}

export function chartedStages({ plan, stages }: JobState): ChartedStage[] {
  return withFirstEpochs(stages, ({ epochsDone }) => epochsDone).map(({ stage, firstEpoch, best }) => ({
    name: plan.stages[stage]?.name ?? '',
    firstEpoch,
    bestEpoch: best?.epoch ?? null,
  }));
}

export function curvesSection({ epochCharts: charts, losses, state }: LiveData): Section {
  const steps = stepChart(losses);
  const before = note('Loss and accuracy curves appear after the first epoch.');
  const early = earlyEpochNotes(state.plan.stages.slice(0, state.stages.length));
  const body = charts ? [chartsMarkup(charts, steps), early] : [before, markup`<div class="charts">${steps}</div>`];
  return { id: 'curves', title: 'Curves', body };
}

/** The chart of losses by step; none before there are two points for a line. */
function stepChart(losses: LiveData['losses']): readonly Markup[] {
  const [first, last] = [losses[0], losses.at(-1)];
  if (!first || !last || losses.length < 2) return [];
  const title = 'Training loss per step';
  const chart = lineChart({
    id: 'chart-steps',
    title,
    description: `From ${shortText(first.y)} at step ${first.x} to ${shortText(last.y)} at step ${last.x}.`,
    series: [{ name: 'training loss', style: 1, points: losses, highlights: [] }],
    bands: [],
    mark: null,
    yText: shortText,
    xName: 'step',
  });
  return [markup`<figure><figcaption>${title}</figcaption>${chart}</figure>`];
}
