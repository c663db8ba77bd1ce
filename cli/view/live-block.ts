// The progress lines that are redrawn in place. Each line has variants from wide to narrow, and the narrowest is
// truncated if needed. The number of lines is constant during training, so that the block does not jump.

import { durationText, rateText } from '@thaw/common/text/number-text.ts';
import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { adviceText } from '@thaw/results/advice-text.ts';
import {
  describeBottleneck,
  describePhase,
  isInEpoch,
  isPreprocessing,
  isWaiting,
  percentDone,
  trainersExpected,
} from '@thaw/results/describe-phase.ts';
import { epochInStage } from '@thaw/results/epoch-numbers.ts';
import { metricsOfSplit } from '@thaw/results/metric-text.ts';
import { plainText, wrapText } from '@thaw/terminal/display-width.ts';
import { lossCell, mainCell, metricCells, titledCells } from '@thaw/terminal/metric-cells.ts';
import { fitLine, type Line, line, lineWidth, type Span, span } from '@thaw/terminal/styled-line.ts';
import { elapsedSeconds, type ViewState } from './view-state.ts';

const barCellsMax = 40;
const barCellsMin = 4;
const sparklineCellsMax = 40;
const sparklineCellsMin = 6;
const wrappedLinesMax = 5;

/** Returns the block as lines of at most `width` cells, starting with a blank separator. `now` is monotonic time. */
export function liveBlock(state: ViewState, width: number, now: number): Line[] {
  return [[], ...blockLines(state, width, now).map((variants) => fitLine(variants, width))];
}

function blockLines(state: ViewState, width: number, now: number): (readonly Line[])[] {
  const { status, starting, stopping, stages } = state;
  const elapsed = durationText(elapsedSeconds(state, now));
  const messageOnly = (message: string) => [...wrappedLines(message, width), [line(`elapsed ${elapsed}`, 'dim')]];
  // Steps and remaining time do not apply to a run that is stopping.
  if (stopping !== null) return messageOnly(stopping);
  if (!status) return messageOnly(starting || 'starting');
  const { progress } = status;
  const trainers = trainersLine(status, elapsed);
  if (progress && isPreprocessing(status)) {
    return [[line('making compact copies', 'bold')], [samplesLine(progress, width)], trainers];
  }
  if (!progress || stages.length === 0 || isWaiting(status.state)) return [[line(describePhase(status))], trainers];
  return [
    stageLine(status, progress),
    [isInEpoch(progress) ? barLine(progress, width) : samplesLine(progress, width)],
    [withSparkline(trainVariants(progress), state.losses, width)],
    validationVariants(state, progress),
    trainers,
  ];
}

/** Wraps the startup or shutdown message, which may need several lines. */
function wrappedLines(message: string, width: number): (readonly Line[])[] {
  const lines = wrapText(plainText(message), width).slice(0, wrappedLinesMax);
  return lines.map((text) => [line(text)]);
}

function stageLine(status: JobStatus__Output, progress: JobProgress__Output): Line[] {
  const { stage, stages, stageName, epochInStage: epoch, epochsInStage } = progress;
  const phase = describePhase(status);
  if (!isInEpoch(progress)) return [line(phase, 'bold')];
  return [
    [
      span(`stage ${stage + 1} of ${stages} "${stageName}"`, 'bold'),
      span(`  epoch ${epoch + 1} of at most ${epochsInStage}  ${phase}`),
    ],
    [span(`${stage + 1}/${stages} ${stageName}`, 'bold'), span(`  epoch ${epoch + 1}/${epochsInStage}  ${phase}`)],
    [span(`${stage + 1}/${stages} `, 'bold'), span(`${epoch + 1}/${epochsInStage} ${phase}`)],
  ];
}

/** The progress bar fills the width that the numbers leave. */
function barLine({ stepInEpoch, stepsInEpoch, pace, paceUnit }: JobProgress__Output, width: number): Line {
  const digits = String(stepsInEpoch).length;
  const steps = `${String(Math.min(stepInEpoch, stepsInEpoch)).padStart(digits)}/${stepsInEpoch}`;
  const rate = pace > 0 ? rateText(pace) : '';
  const tails = [
    ` step ${steps}${rate === '' ? '' : `  ${rate.padStart(5)} ${paceUnit}/s`}`,
    ` ${steps}${rate === '' ? '' : `  ${rate}/s`}`,
    ` ${steps}`,
  ];
  const room = (tail: string): number => width - lineWidth(line(tail));
  const tail = tails.find((one, i) => room(one) >= (i === 0 ? barCellsMax / 2 : barCellsMin)) ?? ` ${steps}`;
  const [done, open] = stepBar(stepInEpoch, stepsInEpoch, Math.min(barCellsMax, room(tail)));
  return [span(done, 'good'), span(open, 'dim'), span(tail)];
}

/** The bar of the work outside of epochs, which counts samples instead of steps. */
function samplesLine({ outlook }: JobProgress__Output, width: number): Line {
  const { samplesDone = 0, samplesPlanned = 0, samplesPerSecond = 0, action = '' } = outlook ?? {};
  const counts = ` ${samplesDone}/${samplesPlanned}`;
  const wide = `${counts} ${action}${samplesPerSecond > 0 ? `  ${rateText(samplesPerSecond)} samples/s` : ''}`;
  const tail = width - wide.length >= barCellsMax / 2 ? wide : counts;
  const [done, open] = stepBar(samplesDone, samplesPlanned, Math.min(barCellsMax, width - tail.length));
  return [span(done, 'good'), span(open, 'dim'), span(tail)];
}

function trainVariants({ loss, metrics }: JobProgress__Output): Line[] {
  const known = loss > 0;
  const shown = known ? { ...metrics, loss } : null;
  const both = shown ? metricCells(shown) : '     –';
  return [line(`train       ${shown ? titledCells(shown) : 'loss      –'}`), line(`train ${both}`), line(`t ${both}`)];
}

/** Appends the loss sparkline to the widest variant that leaves room for it, or omits it if none does. */
function withSparkline(variants: readonly Line[], losses: readonly number[], width: number): Line {
  const gap = 2;
  const roomy = variants.find((variant) => lineWidth(variant) + gap + sparklineCellsMin <= width);
  if (!roomy || losses.length === 0) return fitLine(variants, width);
  const cells = Math.min(sparklineCellsMax, width - lineWidth(roomy) - gap);
  return [...roomy, span(' '.repeat(gap)), span(sparkline(losses, cells), 'good')];
}

function validationVariants(state: ViewState, progress: JobProgress__Output): Line[] {
  const validation = metricsOfSplit(progress.metrics, 'validation');
  if (!validation) return [line('validation  after the epoch'), line('val –')];
  const { best, metric } = state.stages.at(-1) ?? {};
  const [titled, both] = [titledCells(validation, metric), metricCells(validation, metric)];
  const bestValue = best ? mainCell(best.validation, metric).trim() : '';
  const bestEpoch = best ? epochInStage(state, best.epoch) : 0;
  const optional = (text: string): Span[] => (best ? [span(text, 'good')] : []);
  return [
    [
      span(`validation  ${titled}`),
      ...optional(
        `  best ${bestValue}, loss ${best ? lossCell(best.validation.loss).trim() : ''} (epoch ${bestEpoch})`,
      ),
    ],
    [span(`validation  ${titled}`), ...optional(`  best ${bestValue}`)],
    [span(`val   ${both}`), ...optional(`  best ${bestValue} (${bestEpoch})`)],
    [span(`v ${both}`)],
  ];
}

function trainersLine(status: JobStatus__Output, elapsed: string): Line[] {
  const { trainersReady, progress } = status;
  const ready = `${trainersReady}/${trainersExpected(status)}`;
  const remaining = progress?.remainingSeconds ?? 0;
  const left = remaining > 0 ? durationText(remaining) : '';
  const done = progress && progress.ratio > 0 ? `  ${percentDone(progress)} %` : '';
  const wide = `trainers ${ready} ready  elapsed ${elapsed}${done}${left === '' ? '' : `  about ${left} left in total`}`;
  const bottleneck = progress && describeBottleneck(progress);
  const notes = [adviceText(status), bottleneck && `bottleneck: ${bottleneck}`];
  return [
    ...notes.flatMap((note) => (note ? [line(`${wide}  ${note}`, 'dim')] : [])),
    line(wide, 'dim'),
    line(`trainers ${ready}  ${elapsed}${done}${left === '' ? '' : `  ~${left} left`}`, 'dim'),
    line(`${ready} ${elapsed}${left === '' ? '' : ` ~${left}`}`, 'dim'),
  ];
}

const filled = '━';
const open = '─';
const bars = '▁▂▃▄▅▆▇█';

/** Returns the completed and remaining parts of a progress bar that is `width` cells wide. */
export function stepBar(done: number, total: number, width: number): readonly [string, string] {
  const ratio = total > 0 ? Math.min(1, Math.max(0, done / total)) : 0;
  const cells = Math.max(0, width);
  const full = Math.floor(ratio * cells);
  return [filled.repeat(full), open.repeat(cells - full)];
}

/** Plots the latest values, one per cell, scaled from their minimum to their maximum. */
export function sparkline(values: readonly number[], width: number): string {
  const shown = width > 0 ? values.slice(-width) : [];
  const least = Math.min(...shown);
  const range = Math.max(...shown) - least;
  const barOf = (value: number): number => (range > 0 ? Math.round(((value - least) / range) * (bars.length - 1)) : 0);
  return shown.map((value) => bars[barOf(value)] ?? '').join('');
}
