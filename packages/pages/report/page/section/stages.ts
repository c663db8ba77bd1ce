// Report section with each stage's cost and gain, and a breakdown of its time.

import {
  bytesText,
  countText,
  dateText,
  durationWithUnits,
  groupedText,
  none,
  shortText,
} from '@thaw/common/text/number-text.ts';
import { epochText, type StageStart, stagesOfReport } from '@thaw/results/epoch-numbers.ts';
import { restartText } from '@thaw/results/event-text.ts';
import { metricDeltaText, metricText, metricTitle } from '@thaw/results/metric-text.ts';
import type { EpochMetrics } from '@thaw/results/run-summary.ts';
import type { Metrics, StepParts } from '@thaw/tasks/evaluation/measurements.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import { legend } from '../../../chart/legend.ts';
import { stackedBars } from '../../../chart/stacked-bars.ts';
import { type Insert, type Markup, markup } from '../../../markup.ts';
import { collapsible, type Fact, factList, note, numberColumn, type Section, tableMarkup } from '../../../parts.ts';
import { shownSelection } from '../../trained-blocks.ts';
import type { PageData } from '../page-data.ts';

type Stage = PageData['report']['stages'][number];

const partNames = ['data', 'features', 'compute', 'exchange', 'apply'] as const satisfies (keyof StepParts)[];
const restName = 'evaluate, store, wait';

export function stagesSection(data: PageData): Section {
  const { stages } = stagesOfReport(data.report);
  const cards = stages.map((stage, index) => stageCard(data, stage, index));
  return { id: 'stages', title: 'Stages', body: [markup`<div class="cards">${cards}</div>`, timeBreakdown(data)] };
}

/** Renders the header's table of gains. Returns null for a job with a single stage. */
export function stageGainsTable({ stages }: PageData['report']): Markup | null {
  const metric = stages[0]?.gain?.metric;
  if (stages.length < 2 || metric === undefined) return null;
  const exported = stages.findLast(({ rolledBack }) => !rolledBack);
  return tableMarkup<Stage>({
    caption: 'Best epoch of each stage, compared with the last accepted stage',
    rows: stages,
    columns: [
      { title: 'stage', cell: ({ name }) => name },
      {
        title: `validation ${metricTitle(metric)}`,
        isNumber: true,
        cell: ({ gain }) => (gain ? metricText(metric, gain.value) : none),
      },
      {
        title: 'change',
        isNumber: true,
        cell: ({ gain }) => (gain && gain.change !== null ? deltaMarkup(metric, gain.change) : none),
      },
      {
        title: 'outcome',
        cell: (stage) => (stage.rolledBack ? 'rolled back' : stage === exported ? 'exported' : 'accepted'),
      },
    ],
  });
}

function throughputFacts({ history }: Stage): Fact[] {
  const rates = history.flatMap(({ tflopsPerGpu }) => tflopsPerGpu ?? []).sort((a, b) => a - b);
  const median = rates[rates.length >> 1];
  return median === undefined ? [] : [['throughput', `${shortText(median)} TFLOP/s per GPU`]];
}

function stageCard(data: PageData, stage: Stage & StageStart, index: number): Markup {
  const resolved = data.job.stages[index];
  const stageEpochs = epochsOf(data, index);
  const bytes = stageEpochs.reduce((sum, { reducedBytes }) => sum + (reducedBytes ?? 0), 0);
  const bestInStage = stage.best.epoch - stage.firstEpoch + 1;
  const trainablePatterns = shownSelection(data.job, data.report, index).flatMap((pattern, i) => [
    i === 0 ? '' : ', ',
    markup`<code>${pattern}</code>`,
  ]);
  return markup`<article><h3><span class="ordinal">${index + 1}</span> ${stage.name}</h3>${gainMarkup(data, stage, index)}
${factList([
  ['trainable', trainablePatterns],
  ...sampleFacts(data, stage),
  ...throughputFacts(stage),
  [
    'optimizer',
    resolved
      ? `${resolved.optimizer.kind}, learning rate ${shortText(stage.restarts?.at(-1)?.nextLearningRate ?? resolved.learningRate)}, ${resolved.curve} schedule`
      : none,
  ],
  ['epochs', `${stage.epochs}${bestInStage > 0 && bestInStage <= stage.epochs ? `, best: epoch ${bestInStage}` : ''}`],
  ['steps', groupedText(stage.steps)],
  ...(resolved?.accumulatesGradients ? [['gradients', 'accumulated over the shards'] as const] : []),
  ...(resolved?.localSteps ? [['local steps', groupedText(resolved.localSteps)] as const] : []),
  ...reusedFacts(stage),
  [stage.reused ? 'original time' : 'time', durationWithUnits(stage.seconds)],
  ['gradients reduced', bytesText(bytes)],
  ['ended because', stage.ended],
  ...(stage.restarts ?? []).map((restart): Fact => ['restarted', restartText(restart)]),
  ...rolledBackFacts(data, stage),
])}</article>`;
}

function sampleFacts({ report: { samples } }: PageData, { trainSamples }: Stage): Fact[] {
  if (trainSamples === undefined) return [];
  const { train = trainSamples } = samples;
  const part = trainSamples < train ? `${groupedText(trainSamples)} of` : 'all';
  return [['training samples', `${part} ${groupedText(train)}`]];
}

function reusedFacts({ reused }: Stage): Fact[] {
  if (!reused) return [];
  const { job, trainedAt } = reused;
  return [['reused', `trained by ${job} on ${dateText(Date.parse(trainedAt))} and loaded from the cache`]];
}

function rolledBackFacts({ report }: PageData, { rolledBack }: Stage): Fact[] {
  if (!rolledBack) return [];
  const { toEpoch } = rolledBack;
  const to =
    toEpoch === null
      ? 'the pretrained weights and an untrained head'
      : `the state of ${epochText(stagesOfReport(report), toEpoch)}`;
  return [['rolled back', `to ${to}: this stage is not part of the trained model`]];
}

/** Renders a stage's gain in the metric that selects its best epoch. */
function gainMarkup(data: PageData, stage: Stage, index: number): Markup {
  const { metric } = stage.best;
  const text = (value: number): string => metricText(metric, value);
  const after = stage.best.value;
  const before = (stage.start ?? metricsBefore(data, index))?.[metric];
  const name = `validation ${metricTitle(metric)}`;
  if (before === undefined) {
    return markup`<p class="stat"><b>${text(after)}</b> <span>${name} after the best epoch</span></p>`;
  }
  const delta = deltaMarkup(metric, after - before);
  return markup`<p class="stat">${text(before)} → <b>${text(after)}</b> ${delta} <span>${name}</span></p>`;
}

/** Validation metrics of the weights that the stage began with; undefined for the first stage. */
function metricsBefore(data: PageData, index: number): Metrics | undefined {
  const before = data.report.stages.slice(0, index);
  const lastRetained = before.findLast(({ rolledBack }) => rolledBack === undefined);
  const previous = before.at(-1);
  if (!lastRetained || !previous) return undefined;
  if (data.job.stages[index]?.isFallback) return previous.start;
  if (data.job.stages[index]?.onEnter === 'restoreBest') return lastRetained.validation ?? undefined;
  const lastEpoch = previous.rolledBack ? previous.rolledBack.toEpoch : epochsOf(data, index - 1).at(-1)?.epoch;
  return data.history.epochs.find(({ epoch }) => epoch === lastEpoch)?.validation ?? undefined;
}

function deltaMarkup(metric: string, change: number): Markup {
  const isBetter = isLowerBetter(metric) ? change < 0 : change > 0;
  return markup`<em class="${change === 0 ? 'same' : isBetter ? 'better' : 'worse'}">${metricDeltaText(metric, change)}</em>`;
}

function epochsOf({ history }: PageData, stage: number): EpochMetrics[] {
  return history.epochs.filter((epoch) => epoch.stage === stage);
}

interface TimeBreakdown {
  readonly name: string;
  /** Seconds for each of partNames, then for the rest. */
  readonly values: readonly number[];
  readonly seconds: number;
}

function timeBreakdown(data: PageData): Insert {
  const breakdowns = data.report.stages.flatMap((stage, index): TimeBreakdown[] => {
    if (stage.reused) return [];
    const stageEpochs = epochsOf(data, index);
    const parts = partNames.map((part) => stageEpochs.reduce((sum, epoch) => sum + (epoch.parts?.[part] ?? 0), 0));
    const rest = Math.max(0, stage.seconds - parts.reduce((sum, part) => sum + part, 0));
    return [{ name: stage.name, values: [...parts, rest], seconds: stage.seconds }];
  });
  if (breakdowns.length === 0) return note('All stages were reused: this run only tested and exported the weights.');
  const parts = [...partNames, restName];
  const chart = stackedBars({
    id: 'chart-time',
    title: 'Time breakdown per stage',
    description: breakdowns.map((breakdown) => breakdownText(breakdown, parts)).join(' '),
    rows: breakdowns.map(({ name, values, seconds }) => ({ name, values, total: durationWithUnits(seconds) })),
    parts,
    text: durationWithUnits,
  });
  const entries = parts.map((name, i) => ({ name, swatch: { kind: 'fill', style: i + 1 } as const }));
  return markup`<div class="halves later"><figure><figcaption>Time breakdown</figcaption>${chart}${legend(entries)}</figure><div>
${note(`Each phase shows the time of the slowest trainer.${unknownNote(data)}`)}
${factList(partsExplained)}${collapsible('Time breakdown as a table', breakdownTable(breakdowns, parts))}</div></div>`;
}

const partsExplained: readonly Fact[] = [
  ['data', 'reading samples for a step'],
  ['features', 'forward pass through the frozen layers, once per sample'],
  ['compute', 'forward and backward pass through the trainable layers'],
  ['exchange', 'all-reduce of gradients between trainers'],
  ['apply', 'optimizer step'],
];

function unknownNote(data: PageData): string {
  const unknown = data.history.epochs.filter(({ parts }) => parts === null).length + data.history.epochsMissing;
  return unknown === 0
    ? ''
    : ` ${countText(unknown, 'epoch')} reported no breakdown; that time counts as "${restName}".`;
}

function breakdownText({ name, values, seconds }: TimeBreakdown, parts: readonly string[]): string {
  return `${name}, ${durationWithUnits(seconds)}: ${values.map((value, i) => `${parts[i]} ${durationWithUnits(value)}`).join(', ')}.`;
}

function breakdownTable(breakdowns: readonly TimeBreakdown[], parts: readonly string[]): Markup {
  return tableMarkup<TimeBreakdown>({
    caption: 'Time breakdown per stage',
    rows: breakdowns,
    columns: [
      { title: 'stage', cell: ({ name }) => name },
      ...parts.map((title, i) => numberColumn<TimeBreakdown>(title, (row) => row.values[i] ?? 0, durationWithUnits)),
      numberColumn('total', ({ seconds }) => seconds, durationWithUnits),
    ],
  });
}
