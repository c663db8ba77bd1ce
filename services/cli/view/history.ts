// Writes one line for each event that matters, with the time in front. The lines scroll away above the live block, or
// make up the plain view; the plain view also has the events that a live block shows by itself (`minor`).

import { eventText, isMinor, retentionText } from '@thaw/common/results/event-text.ts';
import type { JobEvent } from '@thaw/common/results/job-event.ts';
import { mainFigure } from '@thaw/common/results/metric-text.ts';
import { epochInStage, stageOf } from '@thaw/common/results/seen-run.ts';
import { durationText, secondsText } from '@thaw/common/text/number-text.ts';
import { plainText, wrapText } from './display-width.ts';
import { cells, mainCell } from './number-text.ts';
import { fitLine, type Line, line, type Style, span } from './styled-line.ts';
import type { ViewState } from './view-state.ts';

export interface HistoryEntry {
  /** Seconds since the command began; null for a heading, which has no time. */
  readonly seconds: number | null;
  readonly minor: boolean;
  readonly content: Content;
}

/**
 * The content of an entry. Lines are cut when the terminal is too narrow for the last variant; prose is wrapped, since
 * none of it may be lost.
 */
export type Content =
  | { readonly kind: 'line'; readonly variants: readonly Line[] }
  | { readonly kind: 'prose'; readonly text: string; readonly style: Style };

const stampCells = 7;
/** Narrowest terminal, in cells, whose lines begin with the time. */
const stampedFromCells = 60;

/** An entry as lines of at most `width` cells; Infinity leaves them whole. */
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

/** `state`: with this event in it. Null for what has no line. */
export function historyOf(event: JobEvent, state: ViewState): HistoryEntry | null {
  if (kindsWithoutLine.has(event.kind)) return null;
  const seconds = Math.max(0, Date.parse(event.at) - state.began.wall) / 1000;
  return { seconds, minor: isMinor(event), content: contentOf(event, state) };
}

/** Names the columns of a stage's evaluations. `event`: the first of them that is shown. */
export function headingOf(event: Evaluated, state: ViewState): HistoryEntry {
  return { seconds: null, minor: false, content: { kind: 'line', variants: headingVariants(event, state) } };
}

/** The run's ending tells some of these, and an epoch has one line, when it was evaluated. The output folder's events have all. */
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

/** What the columns of the evaluations below hold, as wide as these. */
function headingVariants({ epoch, validation, retention }: Evaluated, state: ViewState): Line[] {
  const { trained } = state;
  const deciding = stageOf(state, epoch)?.metric;
  // A long title takes the place of the word before the figures, and of the loss's.
  const titles = (set: object, width: number): string => {
    const title = mainFigure(set, deciding)?.title;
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
  const variants = withOldTask(columns, retention && 'accuracy and its change');
  return [...variants.map((text) => line(head + text, 'dim')), line('')];
}

/** Cells of the old task's column, with room for "old task 100.0 % (+100.0 points)". */
const oldTaskCells = 33;

/** Adds the old task's column to each variant. It gives way only where the narrowest one has no room for it. */
function withOldTask(variants: readonly string[], column: string | null | undefined): readonly string[] {
  if (!column) return variants;
  return [...variants.map((text) => text + column.padStart(oldTaskCells)), ...variants.slice(-1)];
}

/**
 * The variants of an evaluation's line. Their columns are aligned below each other; `best` stands where no cut reaches
 * it.
 */
function evaluatedVariants({ epoch, validation, best, retention }: Evaluated, state: ViewState): Line[] {
  const number = String(epochInStage(state, epoch)).padStart(3);
  const head = [span(`epoch ${number} `), span(best ? 'best' : '    ', 'good')];
  const deciding = stageOf(state, epoch)?.metric;
  const validated = cells(validation, deciding);
  const { trained } = state;
  const of = trained?.epoch === epoch ? trained : null;
  const train = (of ? cells(of, deciding) : '').padStart(14);
  const took = of ? secondsText(of.seconds).padStart(8) : '';
  const columns = [
    `  train ${train}  validation ${validated} ${took}`,
    `  train ${train}  val ${validated} ${took}`,
    `  train ${train}  val ${validated}`,
    ` val ${validated}`,
  ];
  const variants = withOldTask(columns, retention && `old task ${retentionText(retention)}`);
  return [
    ...variants.map((text) => [...head, span(text)]),
    [span(`${number.trim()}${best ? ' best' : ''} ${mainCell(validation, deciding).trim()}`)],
  ];
}
