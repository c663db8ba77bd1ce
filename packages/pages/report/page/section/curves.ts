// Curves of losses, accuracies and the learning rate over the epochs, with the stages as a background.

import { countText, durationWithUnits, metricValueText, shortText } from '@thaw/common/text/number-text.ts';
import { epochInStage, stagesOfReport } from '@thaw/results/epoch-numbers.ts';
import { metricText, namedMetricsIn } from '@thaw/results/metric-text.ts';
import type { EpochMetrics } from '@thaw/results/run-summary.ts';
import { type ChartedRun, chartsMarkup, earlyEpochNotes, epochCharts } from '../../../epoch-charts.ts';
import { type Insert, type Markup, markup } from '../../../markup.ts';
import { type Column, collapsible, note, numberColumn, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

/** Maximum number of rows in the epoch table. The event log has all epochs. */
const rowsMax = 1000;

export function curvesSection({
  report,
  history,
  job,
}: Pick<PageData, 'report' | 'history'> & Partial<Pick<PageData, 'job'>>): Section {
  const { epochs, epochsMissing } = history;
  const charts: Insert =
    epochs.length === 0 ? note('No epoch was trained.') : chartsMarkup(epochCharts(chartedRun(report, epochs)));
  const missing = epochsMissing > 0 ? note(`No metrics were recorded for ${countText(epochsMissing, 'epoch')}.`) : null;
  const early = earlyEpochNotes(job?.stages.slice(0, report.stages.length) ?? []);
  return { id: 'curves', title: 'Training', body: [charts, early, missing, epochTable(report, epochs)] };
}

export function chartedRun(report: PageData['report'], epochs: readonly EpochMetrics[]): ChartedRun {
  const stages = stagesOfReport(report).stages.map(({ name, firstEpoch, best }) => ({
    name,
    firstEpoch,
    bestEpoch: best.epoch,
  }));
  return { epochs, stages, chosenEpoch: report.test.epoch };
}

type EpochColumn = Column<EpochMetrics>;

/** Columns for the metrics of the job's task; a stored log may lack some. */
function metricColumns(epochs: readonly EpochMetrics[]): EpochColumn[] {
  const validationMetrics = namedMetricsIn(epochs.findLast(({ validation }) => validation)?.validation ?? {});
  const others = validationMetrics.filter(({ name, isOptional }) => name !== 'loss' && !isOptional);
  const column = (title: string, name: string, of: (epoch: EpochMetrics) => object | null): EpochColumn => {
    const valueIn = (epoch: EpochMetrics) => namedMetricsIn(of(epoch) ?? {}).find((one) => one.name === name)?.value;
    return numberColumn(title, valueIn, (value) => metricText(name, value));
  };
  const hasTrainingAccuracy = epochs.some(({ accuracy }) => accuracy !== undefined);
  return [
    ...(hasTrainingAccuracy ? [column('training accuracy', 'accuracy', (epoch) => epoch)] : []),
    ...others.map(({ name, title }) => column(`validation ${title}`, name, ({ validation }) => validation)),
  ];
}

function epochTable(report: PageData['report'], epochs: readonly EpochMetrics[]): Markup {
  const { stages } = stagesOfReport(report);
  const stride = Math.max(1, Math.ceil(epochs.length / rowsMax));
  const bests = new Set(stages.map(({ best }) => best.epoch));
  const rows = epochs.filter(({ epoch }, i) => i % stride === 0 || i === epochs.length - 1 || bests.has(epoch));
  const table = tableMarkup<EpochMetrics>({
    caption: 'Metrics per epoch',
    rows,
    columns: [
      {
        title: 'epoch',
        isNumber: true,
        cell: ({ epoch }) => `${epochInStage({ stages }, epoch)}${bests.has(epoch) ? ' ★' : ''}`,
      },
      { title: 'stage', cell: ({ stage }) => stages[stage]?.name ?? '' },
      numberColumn('training loss', ({ loss }) => loss, metricValueText),
      numberColumn('validation loss', ({ validation }) => validation?.loss, metricValueText),
      ...metricColumns(epochs),
      numberColumn('learning rate', ({ learningRate }) => learningRate, shortText),
      numberColumn('time', ({ seconds }) => seconds, durationWithUnits),
    ],
  });
  const truncationNote = stride === 1 ? null : note(`One epoch in ${stride} is shown; events.jsonl has all of them.`);
  return markup`${collapsible('All epochs as a table (★ is the best of its stage)', table)}${truncationNote}`;
}
