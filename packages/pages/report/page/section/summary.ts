// The report's header: the model, its completion time and its headline metrics.

import {
  countText,
  dateText,
  durationWithUnits,
  groupedText,
  metricValueText,
  shareText,
} from '@thaw/common/text/number-text.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { runSeconds } from '@thaw/results/activities.ts';
import { uncertaintyText } from '@thaw/results/concerns.ts';
import { metricText, metricTitle, namedMetricsIn } from '@thaw/results/metric-text.ts';
import type { Report, TestReport } from '@thaw/results/report.ts';
import { servingText } from '@thaw/results/serving.ts';
import { definedTest, notTestedText } from '@thaw/results/undefined-metrics.ts';
import { modelDescription, nounOf } from '@thaw/tasks/tasks.ts';
import { type Markup, markup } from '../../../markup.ts';
import { retainedStageCount } from '../../trained-blocks.ts';
import type { PageData } from '../page-data.ts';
import { stageGainsTable } from './stages.ts';

const lossTitles: Readonly<Record<string, string>> = {
  crossEntropy: 'cross-entropy, in nats',
  binaryCrossEntropy: 'binary cross-entropy, in nats',
  focal: 'focal loss, in nats',
  mse: 'mean squared error',
  mae: 'mean absolute error',
  huber: 'Huber loss',
  nextToken: 'cross-entropy per token, in nats',
  focalMoments: 'focal classification loss plus segment loss',
  qualityBoxes: 'quality focal loss plus box loss',
  setPrediction: 'cross-entropy plus box loss after Hungarian matching',
  focalBoxes: 'focal classification loss plus box loss',
};

export function summaryHeader({ report, origin, endedAt, history }: PageData): Markup {
  const { loss, seconds, steps, stepsReused, trainers } = report;
  const test = definedTest(report.test);
  const reused = stepsReused > 0 ? `, ${groupedText(stepsReused)} of them reused` : '';
  const testTiles: Tile[] = [
    ...metricTiles(report, test),
    ...operatingPointTiles(test),
    ['test loss', metricValueText(test.loss), lossTitles[loss.kind] ?? loss.kind],
  ];
  const tiles: Tile[] = [
    ...(test.count === 0 ? [] : testTiles),
    ['time', durationWithUnits(runSeconds(report)), `${durationWithUnits(seconds.training)} of it training`],
    ['steps', groupedText(steps), `in ${countText(history.epochs.length + history.epochsMissing, 'epoch')}${reused}`],
    ['trainers', String(trainers.length), report.engineClass.device],
  ];
  return markup`<header><p class="kind">Thaw training report</p><h1>${report.name}</h1>
<p class="lead">${modelDescription(report.task, test.classes)}, fine-tuned in ${countText(retainedStageCount(report), 'stage')}; finished <time datetime="${new Date(endedAt).toISOString()}">${dateText(endedAt)}</time>.</p>
<p class="lead">Pretrained model: ${origin}.</p>
${(report.concerns ?? []).map(({ reason }) => markup`<p class="concern"><b>Warning:</b> ${reason}.</p>`)}
<dl class="tiles">${tiles.map(([term, value, about]) => markup`<div><dt>${term}</dt><dd><b>${value}</b><span>${about}</span></dd></div>`)}</dl>
<p class="note">${intervalNote(report)}${baselineNote(test)}</p>${stageGainsTable(report)}${servingNote(report)}${adviceNote(report)}
${(report.warnings ?? []).map((warning) => markup`<p class="note">Warning: ${warning}.</p>`)}</header>`;
}

function servingNote({ serving }: Report): Markup | null {
  return serving ? markup`<p class="note">This model is ${servingText(serving)}.</p>` : null;
}

function adviceNote({ advice }: Report): Markup | null {
  if (!advice) return null;
  const fields = (advice.set ?? []).map((field) => markup` <code>--set ${shellWord(field)}</code>`);
  return markup`<p class="note">Suggestion: ${advice.reason}.${fields}</p>`;
}

type Tile = readonly [term: string, value: string, about: string];

/** Returns a tile per metric except the loss. To save space, only the first title names the split. */
function metricTiles({ baseline, task }: Report, test: TestReport): Tile[] {
  const shown = namedMetricsIn(test).filter(({ name }) => name !== 'loss');
  return shown.map(({ name, title, about, value }, i) => {
    const before = baseline?.[name];
    const meaning =
      name === 'accuracy' ? `${groupedText(correctCount(test))} of ${groupedText(test.count)} correct` : about;
    const note = before === undefined ? meaning : `${metricText(name, before)} before training`;
    return [i === 0 ? `test ${title}` : title, metricText(name, value), note ?? countText(test.count, nounOf(task))];
  });
}

function correctCount({ accuracy = 0, count }: Pick<TestReport, 'accuracy' | 'count'>): number {
  return Math.round(accuracy * count);
}

function operatingPointTiles({ operatingPoint }: TestReport): Tile[] {
  if (!operatingPoint) return [];
  const { precision, recall, threshold, labeled, predicted, correct } = operatingPoint;
  const about = (all: number): string => `${groupedText(correct)} of ${groupedText(all)} at confidence ${threshold}`;
  return [
    ['precision', shareText(precision ?? Number.NaN), about(predicted)],
    ['recall', shareText(recall ?? Number.NaN), about(labeled)],
  ];
}

function intervalNote(report: Report): string {
  if (report.test.count === 0) return `This model was ${notTestedText}.`;
  const text = uncertaintyText(report);
  return text === null ? '' : `Uncertainty: ${text}.`;
}

function baselineNote({ trivialBaseline }: TestReport): string {
  if (!trivialBaseline || trivialBaseline.value === 0) return '';
  const { predictor, metric, value } = trivialBaseline;
  return ` Baseline: ${predictor} gives ${metricTitle(metric)} ${metricText(metric, value)}.`;
}
