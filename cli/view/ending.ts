// Prints the final summary of a run. Text that users copy (paths, digests, commands, messages) is never truncated. The
// table of stages becomes a list if the terminal is too narrow.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { bytesText, plural, secondsText } from '@thaw/common/text/number-text.ts';
import { runSeconds } from '@thaw/results/activities.ts';
import { uncertaintyText } from '@thaw/results/concerns.ts';
import type { ExportCheck } from '@thaw/results/export-check.ts';
import {
  leakLabel,
  metricChangesText,
  metricDeltaText,
  metricText,
  metricTitle,
  operatingPointText,
} from '@thaw/results/metric-text.ts';
import type { Report, StageReport } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { definedTest, notTestedText } from '@thaw/results/undefined-metrics.ts';
import { testViewsText } from '@thaw/tasks/modalities/test-views.ts';
import { modalityOf, nounOf } from '@thaw/tasks/tasks.ts';
import { displayWidth, padToWidth, plainText, wrapText } from '@thaw/terminal/display-width.ts';
import { lossCell } from '@thaw/terminal/metric-cells.ts';
import { type Line, line, paint, span } from '@thaw/terminal/styled-line.ts';
import { elideEnd, elideStart } from '@thaw/terminal/text-columns.ts';
import { supportsColor } from '@thaw/terminal/view-mode.ts';
import { checkText } from '../export-check/check-text.ts';

export type RunEnding =
  | {
      readonly kind: 'succeeded';
      readonly out: string;
      readonly report: Report;
      /** The command to type next. */
      readonly predictCommand: string;
      /** The command that applies the report's advice, if any. */
      readonly betterCommand?: string;
      /** The export checks and the command that repeats them. Only for models that generate text. */
      readonly checked?: { readonly checks: readonly ExportCheck[]; readonly command: string };
    }
  | {
      readonly kind: 'failed';
      readonly code: string;
      readonly message: string;
      /** A sentence that lists the saved files. */
      readonly kept: string;
      /** The last lines of the process at fault; may be empty. */
      readonly logLines: readonly string[];
    }
  | { readonly kind: 'cancelled'; readonly kept: string }
  /** The run succeeded on a cluster, but its report cannot be read from this machine. */
  | {
      readonly kind: 'succeededWithoutReport';
      readonly name: string;
      readonly out: string;
      readonly weightsDigest: string;
      /** Why there is no report. */
      readonly why: string;
      readonly next: string;
    }
  /** Only the view has ended. The job continues on the cluster. */
  | { readonly kind: 'left'; readonly name: string; readonly next: readonly NextCommand[] };

export interface NextCommand {
  /** A one-word label for the command. */
  readonly what: string;
  readonly command: string;
}

export interface EndingStreams {
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
}

const kindsWithResult: readonly RunEnding['kind'][] = ['succeeded', 'succeededWithoutReport'];

/**
 * Prints the summary: to stdout on success, otherwise to stderr. `seconds` counts from the start of the command, so
 * unlike the job's own time it includes loading the model and the dataset.
 */
export function writeEnding(ending: RunEnding, { stdout, stderr }: EndingStreams, seconds = 0): void {
  const stream = kindsWithResult.includes(ending.kind) ? stdout : stderr;
  const width = stream.isTTY ? stream.columns || Number.POSITIVE_INFINITY : Number.POSITIVE_INFINITY;
  const color = supportsColor(stream);
  stream.write(
    endingLines(ending, width, seconds)
      .map((spans) => `${paint(spans, color)}\n`)
      .join(''),
  );
}

export function endingLines(ending: RunEnding, width: number, seconds = 0): Line[] {
  switch (ending.kind) {
    case 'succeeded':
      return succeededLines(ending, width, seconds);
    case 'failed': {
      const { code, message, logLines, kept } = ending;
      const [first = '', ...more] = message.split('\n');
      const log = logLines.length > 0 ? [line('last log lines:', 'dim'), ...logLines.map(indented)] : [];
      return [
        [span(`error [${code}]`, 'bad'), span(` ${first}`)],
        ...more.map((text) => line(text)),
        ...log,
        line(kept),
      ];
    }
    case 'cancelled':
      return [line('cancelled', 'warning'), line(ending.kept)];
    case 'succeededWithoutReport': {
      const { name, out, weightsDigest, why, next } = ending;
      return [
        [span('succeeded', 'good'), span(` ${name}`)],
        [],
        labeledLine('output', out),
        labeledLine('weights', weightsDigest),
        line(`The report could not be read from this machine: ${why}`),
        [],
        [span('next: ', 'dim'), span(next, 'bold')],
      ];
    }
    case 'left':
      return [
        line(`${ending.name} keeps running on the cluster`),
        ...ending.next.map(({ what, command }) => labeledLine(what, command)),
      ];
  }
}

function indented(text: string): Line {
  return [span('    '), span(text.trimEnd(), 'dim')];
}

type Succeeded = Extract<RunEnding, { readonly kind: 'succeeded' }>;

function succeededLines(
  { out, report, predictCommand, betterCommand, checked }: Succeeded,
  width: number,
  elapsed: number,
): Line[] {
  const { name, testViews } = report;
  const viewsSuffix = testViews ? `, each with ${testViewsText(testViews)}` : '';
  const test = definedTest(report.test);
  const metrics = `${metricChangesText(report.baseline ?? {}, test)}, ${plural(test.count, nounOf(report.task))}`;
  const uncertainty = uncertaintyText(report);
  return [
    [span('succeeded', 'good'), span(` ${name} in ${secondsText(Math.max(runSeconds(report), elapsed))}`)],
    [],
    labeledLine('output', out),
    labeledLine('report', resultFiles(out).page),
    ...proseLines('test', test.count === 0 ? notTestedText : `${metrics}${viewsSuffix}${leakLabel(test)}`, width),
    ...(uncertainty ? proseLines('uncertainty', uncertainty, width) : []),
    ...(test.operatingPoint ? proseLines('predictions', operatingPointText(test.operatingPoint), width) : []),
    ...(report.concerns ?? []).flatMap(({ reason }) => proseLines('warning', plainText(reason), width, 'warning')),
    ...(report.serving ? [labeledLine(report.serving.isServed ? 'served' : 'not served', report.serving.reason)] : []),
    ...completionFacts(report, width),
    ...(checked?.checks.map((check) => labeledLine('export', checkText(check, checked.command))) ?? []),
    ...calibrationFacts(report),
    ...nearDuplicateFacts(report, out),
    ...featureFacts(report, width),
    ...badSampleFacts(report, out),
    [],
    ...stageLines(report.stages, width),
    [],
    [span('next: ', 'dim'), span(predictCommand, 'bold')],
    ...adviceLines(report, betterCommand, width),
  ];
}

function adviceLines({ advice }: Report, command: string | undefined, width: number): Line[] {
  if (!advice) return [];
  const label = 'tip: ';
  const tip = wrapProse(`${advice.reason}${command ? ':' : ''}`, width - label.length).map((text, i) => [
    span((i === 0 ? label : '').padEnd(label.length), 'dim'),
    span(text),
  ]);
  return command ? [...tip, [span('  '), span(command, 'bold')]] : tip;
}

const labelCells = 13;

function labeledLine(label: string, text: string): Line {
  return [span(label.padEnd(labelCells), 'dim'), span(text)];
}

/** Wraps text that users do not copy, with a hanging indent. */
function proseLines(label: string, text: string, width: number, style: 'dim' | 'warning' = 'dim'): Line[] {
  return wrapProse(text, width - labelCells).map((part, i) => [
    span((i === 0 ? label : '').padEnd(labelCells), style),
    span(part),
  ]);
}

/** A narrower terminal wraps the text itself. */
const proseCellsMin = 40;

/** Keeps a number on the same line as its name and its percent sign. */
function wrapProse(text: string, cells: number): string[] {
  if (cells < proseCellsMin) return [text];
  return wrapText(text.replace(/(?<!,) (?=[\d%–])/g, '\u00a0'), cells).map((part) => part.replaceAll('\u00a0', ' '));
}

/** Widths for the end of the prompt and the start of its completion. */
const [promptCells, completionCells] = [60, 120];

/** Shows one completion from before and after fine-tuning. The HTML report has all of them. */
function completionFacts({ completions: [first] = [] }: Report, width: number): Line[] {
  if (!first) return [];
  const { prompt, before, after } = first;
  const inLine = (text: string): string => plainText(text.replace(/\s+/g, ' ').trim());
  return [
    ...proseLines('prompt', elideStart(inLine(prompt), promptCells), width),
    ...proseLines('pretrained', elideEnd(inLine(before), completionCells), width),
    ...proseLines('fine-tuned', elideEnd(inLine(after), completionCells), width),
  ];
}

function calibrationFacts({ test: { calibrated } }: Report): Line[] {
  if (calibrated === undefined) return [];
  const { temperature, errorBefore, errorAfter } = calibrated;
  const error = `${lossCell(errorBefore).trim()} → ${lossCell(errorAfter).trim()}`;
  return [labeledLine('calibration', `temperature ${temperature}, expected calibration error ${error}`)];
}

/** The summary mentions the coverage of the near-duplicate check only below this fraction of the samples. */
const comparedMin = 0.9;

function nearDuplicateFacts({ task = 'imageClassification', nearDuplicates, samples }: Report, out: string): Line[] {
  if (!nearDuplicates) return [];
  const { noun } = modalityOf(task);
  const { validation, test } = nearDuplicates.found;
  const sumOf = (counts: Readonly<Record<string, number>>): number =>
    splitNames.reduce((sum, split) => sum + (counts[split] ?? 0), 0);
  const [compared, all] = [sumOf(nearDuplicates.compared), sumOf(samples)];
  const coverage = compared < comparedMin * all ? `${compared} of ${plural(all, noun)} compared` : '';
  if (validation + test === 0)
    return coverage === ''
      ? []
      : [labeledLine('duplicates', compared === 0 ? 'not checked' : `only ${coverage}; no near-duplicates among them`)];
  const { report } = resultFiles(out);
  const how = nearDuplicates.areLeftOut
    ? `are left out as near-duplicates of training ${noun}s`
    : 'have a near-duplicate in another split';
  const found = `${test} test and ${validation} validation ${noun}s ${how}`;
  return [labeledLine('duplicates', `${found}${coverage && `, ${coverage}`}; see nearDuplicates in ${report}`)];
}

function featureFacts({ featureCache }: Report, width: number): Line[] {
  if (!featureCache || featureCache.read === 0) return [];
  const { read, computed, savedSeconds, writtenBytes, corrupt } = featureCache;
  const cachedText = writtenBytes > 0 ? `; ${bytesText(writtenBytes)} cached for the next run` : '';
  const damaged = corrupt > 0 ? `; ${corrupt} corrupt on disk and recomputed` : '';
  const saved = `about ${secondsText(savedSeconds)} of compute saved`;
  return proseLines(
    'features',
    `computed ${computed} times, read ${read} times: ${saved}${cachedText}${damaged}`,
    width,
  );
}

function badSampleFacts({ badSamples }: Report, out: string): Line[] {
  const counts = Object.entries(badSamples.counts).filter(([, count]) => count > 0);
  if (counts.length === 0) return [];
  const total = counts.reduce((sum, [, count]) => sum + count, 0);
  const bySplit = counts.map(([split, count]) => `${split} ${count}`).join(', ');
  const files = resultFiles(out);
  const listing = badSamples.listed.length < total ? files.badSamples : `${files.report} under badSamples`;
  return [
    labeledLine('bad samples', `${plural(total, 'unreadable sample')} skipped (${bySplit}), listed in ${listing}`),
  ];
}

const columnGap = '  ';

/** Formats the stages as a table, or as a list if the table does not fit. */
function stageLines(stages: readonly StageReport[], width: number): Line[] {
  const header = ['stage', 'epochs', 'steps', 'best validation', 'seconds'];
  const rows = stages.map((stage) => [
    plainText(nameOf(stage)),
    String(stage.epochs),
    String(stage.steps),
    bestText(stage),
    stage.reused ? 'reused' : stage.seconds.toFixed(1),
  ]);
  const widths = header.map((title, i) =>
    Math.max(displayWidth(title), ...rows.map((row) => displayWidth(row[i] ?? ''))),
  );
  const total = widths.reduce((sum, cells) => sum + cells, 0) + columnGap.length * (widths.length - 1);
  if (total > width) return stages.map(stageSentence);
  const rowText = (row: readonly string[]): string =>
    row.map((cell, i) => alignedCell(cell, widths[i] ?? 0, i)).join(columnGap);
  return [line(rowText(header), 'dim'), ...rows.map((row) => line(rowText(row)))];
}

/** Aligns text to the left and numbers to the right. */
function alignedCell(cell: string, cells: number, column: number): string {
  return column === 0 || column === 3 ? padToWidth(cell, cells) : cell.padStart(cells);
}

function stageSentence(stage: StageReport): Line {
  const { epochs, steps, seconds, reused } = stage;
  const took = reused ? 'reused' : secondsText(seconds);
  const size = `${plural(epochs, 'epoch')}, ${plural(steps, 'step')}`;
  return [span(`${nameOf(stage)}: `, 'bold'), span(`${size}, best ${bestText(stage)}, ${took}`)];
}

function nameOf({ name, rolledBack }: StageReport): string {
  return rolledBack ? `${name} (rolled back)` : name;
}

/** The main metric at the stage's best epoch, and its change. A stored report may have only the monitored metric. */
function bestText({ best, gain }: StageReport): string {
  const { metric, value } = gain ?? best;
  const change = gain && gain.change !== null ? ` (${metricDeltaText(metric, gain.change)})` : '';
  return `${metricTitle(metric)} ${metricText(metric, value)}${change}`;
}
