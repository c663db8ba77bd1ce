// Computes the metrics of `thaw evaluate`, in the format of the report's test section and as text. Uses the
// coordinator's metric code and the same integer sums.

import { none, plural, timeText } from '@thaw/common/text/number-text.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { metricText, namedMetricsIn, operatingPointText } from '@thaw/results/metric-text.ts';
import { classifierTest, type TestReport } from '@thaw/results/report.ts';
import { definedTest } from '@thaw/results/undefined-metrics.ts';
import { sumEvaluated } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import { nearDuplicatesIn } from '@thaw/tasks/evaluation/near-duplicates.ts';
import type { ClassDetails, MetricTable } from '@thaw/tasks/evaluation/test-details.ts';
import { type TestViews, testViewsText } from '@thaw/tasks/modalities/test-views.ts';
import { withUndefinedAsNaN } from '@thaw/tasks/objectives/classification/undefined-metrics.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { padToWidth, plainText } from '@thaw/terminal/display-width.ts';
import { shareCell } from '@thaw/terminal/metric-cells.ts';
import { elideEnd, widest } from '@thaw/terminal/text-columns.ts';
import type { LabeledData } from '../inputs/labeled-data.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { LabeledSamples } from '../process/messages.ts';
import { confusionText } from './confusion-text.ts';

export interface BadSample {
  readonly id: string;
  readonly reason: string;
  /** The time ranges that could not be decoded, in seconds, if the sample is a long video. The rest is evaluated. */
  readonly undecoded?: readonly Seconds[];
}

interface Seconds {
  readonly start: number;
  readonly end: number;
}

export type BadWindow = Seconds & Pick<BadSample, 'id'>;

/** Adds the sample's bad windows to it, in order and merged where they touch. */
export function withBadWindows(sample: BadSample, windows: readonly BadWindow[]): BadSample {
  const undecoded: Seconds[] = [];
  for (const window of windows.filter(({ id }) => id === sample.id).sort((a, b) => a.start - b.start)) {
    const [start, end] = [Number(window.start.toFixed(3)), Number(window.end.toFixed(3))];
    const continued = start <= (undecoded.at(-1)?.end ?? -1) ? undecoded.pop() : undefined;
    undecoded.push({ start: continued?.start ?? start, end });
  }
  return undecoded.length > 0 ? { ...sample, undecoded } : sample;
}

export function badSampleText({ id, reason, undecoded = [] }: BadSample): string {
  const ranges = undecoded.map(({ start, end }) => ` from ${timeText(start)} to ${timeText(end)}`).join(',');
  return plainText(`${id} cannot be decoded${ranges}: ${reason}`);
}

/** An evaluation in the format of the test section of report.json. */
export type Evaluation = Omit<TestReport, 'epoch' | 'badSamples'> &
  Pick<LabeledData, 'leftOut'> & { readonly badSamples: readonly BadSample[] };

type ClassMetrics = ClassDetails['perClass'][number];

const classWidthMax = 32;

/** Computes the metrics. `ids` contains the sample id of each input. */
export function evaluationOf(
  evaluated: Evaluated__Output,
  {
    task,
    graph,
    labels: names,
    thresholds,
    confidenceThreshold,
    temperature = 1,
  }: Pick<TrainedModel, 'task' | 'graph' | 'labels' | 'thresholds' | 'confidenceThreshold'> & { temperature?: number },
  { ids, regions, badSamples }: Pick<LabeledSamples, 'ids' | 'regions'> & { readonly badSamples: readonly BadSample[] },
): Evaluation {
  const { evaluation } = objectiveOf(task);
  const sums = sumEvaluated([evaluated]);
  const { count: nearDuplicates } = nearDuplicatesIn(sums);
  // A calibrated model's threshold does not apply to the unscaled probabilities that are evaluated.
  const model = { ...modelOutput(graph), thresholds, ...(temperature === 1 && { confidenceThreshold }) };
  return {
    ...evaluation.metrics(sums, model),
    ...evaluation.details(sums, { ...model, names, ids, ...(regions && { regions }) }),
    badSamples,
    ...(nearDuplicates > 0 && { leftOut: { seen: 0, newClasses: 0, nearDuplicates } }),
  };
}

/** Formats the metrics. `noun` is the word for a sample. */
export function evaluationText(evaluation: Evaluation, noun = 'sample', views?: TestViews): string {
  const { badSamples, tables = [] } = evaluation;
  const test = definedTest(evaluation);
  const unreadable = badSamples.length > 0 ? `, ${badSamples.length} unreadable skipped` : '';
  const viewsText = views ? `, each in ${testViewsText(views)}` : '';
  const classifier = classifierTest(evaluation);
  const metrics = namedMetricsIn(test).map(({ name, title, value }) => [title, metricText(name, value)] as const);
  const cells = Math.max('samples'.length, widest(metrics.map(([title]) => title))) + 2;
  return [
    `${`${noun}s`.padEnd(cells)}${test.count}${viewsText}${unreadable}`,
    ...leftOutTexts(evaluation, noun).map((text) => `${'left out'.padEnd(cells)}${text}`),
    ...metrics.map(([title, text]) => `${title.padEnd(cells)}${text}`),
    ...(test.operatingPoint ? [operatingPointText(test.operatingPoint)] : []),
    '',
    ...(classifier ? [...classTable(classifier.perClass), '', ...confusionText(classifier), ''] : []),
    ...tables.flatMap((table) => [...metricTable(table), '']),
  ].join('\n');
}

function leftOutTexts({ leftOut }: Evaluation, noun: string): string[] {
  const { seen = 0, newClasses = 0, nearDuplicates = 0 } = leftOut ?? {};
  return [
    ...(seen > 0 ? [`${plural(seen, noun)} seen in training, by content or group`] : []),
    ...(nearDuplicates > 0 ? [`${plural(nearDuplicates, 'near-duplicate')} of training ${noun}s`] : []),
    ...(newClasses > 0 ? [`${plural(newClasses, noun)} of classes that the model does not know`] : []),
  ];
}

function metricTable({ title, columns, rows }: MetricTable): string[] {
  const shown = [columns, ...rows.map((row) => row.map(String))];
  const widths = columns.map((_, i) => widest(shown.map((row) => row[i] ?? '')));
  return [title, ...shown.map((row) => row.map((cell, i) => cell.padStart(widths[i] ?? 0)).join('  '))];
}

function classTable(perClass: readonly ClassMetrics[]): string[] {
  const names = perClass.map((metrics) => elideEnd(plainText(metrics.class), classWidthMax));
  const width = Math.max('class'.length, widest(names));
  const row = (name: string, cells: readonly string[]): string =>
    [padToWidth(name, width), ...cells.map((cell) => cell.padStart(9))].join('  ');
  return [
    row('class', ['precision', 'recall', 'F1', 'samples']),
    ...perClass.map((one, i) => {
      const { precision, recall, f1 } = withUndefinedAsNaN(one);
      const metrics = [shareCell(precision), shareCell(recall), fixedText(f1, 3), String(one.support)];
      return row(names[i] as string, metrics);
    }),
  ];
}

function fixedText(value: number, digits: number): string {
  return Number.isNaN(value) ? none : value.toFixed(digits);
}
