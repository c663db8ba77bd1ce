// Formats one timestamped line per significant event. The lines scroll above the live block, or form the plain view.
// Only the plain view prints `minor` events, which the live block already reflects.

import { durationText, secondsText } from '@thaw/common/text/number-text.ts';
import { epochInStage, stageOf } from '@thaw/results/epoch-numbers.ts';
import { eventText, isMinor, retentionText } from '@thaw/results/event-text.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { mainMetric } from '@thaw/results/metric-text.ts';
import { plainText, wrapText } from '@thaw/terminal/display-width.ts';
import { mainCell, metricCells } from '@thaw/terminal/metric-cells.ts';
import { fitLine, type Line, line, type Style, span } from '@thaw/terminal/styled-line.ts';
import type { ViewState } from './view-state.ts';

export interface HistoryEntry {
  /** Seconds since the command started, or null for a heading. */
  readonly seconds: number | null;
  /** Whether the live view omits the entry. */
  readonly minor: boolean;
  readonly content: Content;
}

/** The content of an entry. A line is truncated if its narrowest variant does not fit. Prose is wrapped instead. */
export type Content =
  | { readonly kind: 'line'; readonly variants: readonly Line[] }
  | { readonly kind: 'prose'; readonly text: string; readonly style: Style };

const stampCells = 7;
/** Minimum terminal width, in cells, for showing timestamps. */
const stampedFromCells = 60;

/** Formats an entry as lines of at most `width` cells. Infinity disables wrapping and truncation. */
export function historyLines({ seconds, content }: HistoryEntry, width: number): Line[] {
  const stamped = width >= stampedFromCells;
  const time = seconds === null ? '' : durationText(seconds);
  const stamp = stamped ? span(`${time.padStart(stampCells)}  `, 'dim') : span('');
  const room = width - stamp.text.length;
  if (content.kind === 'line') return [[stamp, ...fitLine(content.variants, room)]];
  return wrapText(plainText(content.text), room).map((text, i) => [
    i === 0 ? stamp : span(' '.repeat(stamp.text.length)),
    span(text, content.style),
  ]);
}

/** Returns null for an event that has no line. `state` already includes the event. */
export function historyOf(event: JobEvent, state: ViewState): HistoryEntry | null {
  if (kindsWithoutLine.has(event.kind)) return null;
  const seconds = Math.max(0, Date.parse(event.at) - state.began.wall) / 1000;
  return { seconds, minor: isMinor(event), content: contentOf(event, state) };
}

/** Returns the column heading for a stage's evaluations. `event` is the first one shown. */
export function headingOf(event: Evaluated, state: ViewState): HistoryEntry {
  return { seconds: null, minor: false, content: { kind: 'line', variants: headingVariants(event, state) } };
}

/**
 * The final summary covers the job's end, and an epoch gets one line, after its evaluation. events.jsonl has all
 * events.
 */
const kindsWithoutLine: ReadonlySet<JobEvent['kind']> = new Set([
  ...(['jobSucceeded', 'jobFailed', 'jobCancelled'] as const),
  ...(['epochTrained', 'stateStored', 'snapshotStored'] as const),
]);

function contentOf(event: JobEvent, state: ViewState): Content {
  if (event.kind === 'epochEvaluated') return { kind: 'line', variants: evaluatedVariants(event, state) };
  const { text, tone: style, isProse } = eventText(event, state);
  return isProse ? { kind: 'prose', text, style } : { kind: 'line', variants: [line(text, style)] };
}

export type Evaluated = Extract<JobEvent, { readonly kind: 'epochEvaluated' }>;

/** Returns the heading variants, which match the widths of the evaluation lines. */
function headingVariants({ epoch, validation, retention }: Evaluated, state: ViewState): Line[] {
  const { epochTrained: trained } = state.latest;
  const monitored = stageOf(state, epoch)?.metric;
  // A long metric title also uses the space above the split name and the loss.
  const titles = (set: object, width: number): string => {
    const title = mainMetric(set, monitored)?.title;
    const both = title === undefined ? 'loss        ' : `loss ${title}`;
    return (both.length > width ? (title ?? '') : both).padStart(width);
  };
  const head = ' '.repeat(14);
  const train = trained?.epoch === epoch ? titles(trained, 20) : ' '.repeat(20);
  const columns = [
    `  ${train}  ${titles(validation, 25)} ${'time'.padStart(8)}`,
    `  ${train}  ${titles(validation, 18)} ${'time'.padStart(8)}`,
    `  ${train}  ${titles(validation, 18)}`,
    titles(validation, 19),
  ];
  const variants = withPreviousTask(columns, retention && 'accuracy (change)');
  return [...variants.map((text) => line(head + text, 'dim')), line('')];
}

/** Width of the previous task's column, enough for "prev. task 100.0 % (+100.0 points)". */
const previousTaskCells = 35;

/**
 * Adds the previous task's column to each variant. The column is dropped only if the narrowest variant cannot fit it.
 */
function withPreviousTask(variants: readonly string[], column: string | null | undefined): readonly string[] {
  if (!column) return variants;
  return [...variants.map((text) => text + column.padStart(previousTaskCells)), ...variants.slice(-1)];
}

/** Returns the variants of an evaluation line, with aligned columns. `best` comes early, so it is never truncated. */
function evaluatedVariants({ epoch, validation, best, retention }: Evaluated, state: ViewState): Line[] {
  const number = String(epochInStage(state, epoch)).padStart(3);
  const head = [span(`epoch ${number} `), span(best ? 'best' : '    ', 'good')];
  const monitored = stageOf(state, epoch)?.metric;
  const validated = metricCells(validation, monitored);
  const { epochTrained: trained } = state.latest;
  const trainMetrics = trained?.epoch === epoch ? trained : null;
  const train = (trainMetrics ? metricCells(trainMetrics, monitored) : '').padStart(14);
  const took = trainMetrics ? secondsText(trainMetrics.seconds).padStart(8) : '';
  const columns = [
    `  train ${train}  validation ${validated} ${took}`,
    `  train ${train}  val ${validated} ${took}`,
    `  train ${train}  val ${validated}`,
    ` val ${validated}`,
  ];
  const variants = withPreviousTask(columns, retention && `prev. task ${retentionText(retention)}`);
  return [
    ...variants.map((text) => [...head, span(text)]),
    [span(`${number.trim()}${best ? ' best' : ''} ${mainCell(validation, monitored).trim()}`)],
  ];
}
