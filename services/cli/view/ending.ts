// Writes the closing lines of a run, when nothing moves any more. What people copy (paths, digests, commands, messages)
// is never cut; only the table of stages turns into a list when the terminal is too narrow for it.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { testViewsText } from '@thaw/common/modalities/test-views.ts';
import { definedTest } from '@thaw/common/results/defined-test.ts';
import type { ExportCheck } from '@thaw/common/results/export-check.ts';
import { changeWords, metricText, metricTitle } from '@thaw/common/results/metric-text.ts';
import type { Report, StageReport } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { modalityOf, nounOf } from '@thaw/common/tasks.ts';
import { bytesText, plural, secondsText } from '@thaw/common/text/number-text.ts';
import { checkText } from '../export-check/check-text.ts';
import { elideEnd, elideStart } from '../inference/text-columns.ts';
import { displayWidth, padToWidth, plainText } from './display-width.ts';
import { lossText } from './number-text.ts';
import { type Line, line, paint, span } from './styled-line.ts';
import { takesColour } from './view-mode.ts';

export type RunEnding =
  | {
      readonly kind: 'succeeded';
      readonly out: string;
      readonly report: Report;
      /** The command to type next. */
      readonly predictCommand: string;
      /** The command for the run that the report advises, where it has advice. */
      readonly betterCommand?: string;
      /** The checks of the exports, and the command that makes them again; absent where the model writes no texts. */
      readonly checked?: { readonly checks: readonly ExportCheck[]; readonly command: string };
    }
  | {
      readonly kind: 'failed';
      readonly code: string;
      readonly message: string;
      /** A sentence that says what was kept, and where. */
      readonly kept: string;
      /** The last lines of the process at fault; may be empty. */
      readonly logLines: readonly string[];
    }
  | { readonly kind: 'cancelled'; readonly kept: string }
  /** The run has succeeded on a cluster, and its report cannot be read from here. */
  | {
      readonly kind: 'succeededUnread';
      readonly name: string;
      readonly out: string;
      readonly weightsDigest: string;
      /** Why there is no report. */
      readonly why: string;
      readonly next: string;
    }
  /** Only the view has ended: the job goes on, on a cluster. */
  | { readonly kind: 'left'; readonly name: string; readonly next: readonly NextCommand[] };

export interface NextCommand {
  /** What the command is for, in a word. */
  readonly what: string;
  readonly command: string;
}

export interface EndingStreams {
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
}

const kindsWithResult: readonly RunEnding['kind'][] = ['succeeded', 'succeededUnread'];

/**
 * Writes the ending. A result goes to stdout, the reason for a missing one to stderr. `seconds`: since the command
 * began, which reads model and data before the job's own time begins.
 */
export function writeEnding(ending: RunEnding, { stdout, stderr }: EndingStreams, seconds = 0): void {
  const stream = kindsWithResult.includes(ending.kind) ? stdout : stderr;
  const width = stream.isTTY ? stream.columns || Number.POSITIVE_INFINITY : Number.POSITIVE_INFINITY;
  const colour = takesColour(stream);
  stream.write(
    endingLines(ending, width, seconds)
      .map((spans) => `${paint(spans, colour)}\n`)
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
      const log = logLines.length > 0 ? [line('last lines of its log:', 'dim'), ...logLines.map(indented)] : [];
      return [
        [span(`error [${code}]`, 'bad'), span(` ${first}`)],
        ...more.map((text) => line(text)),
        ...log,
        line(kept),
      ];
    }
    case 'cancelled':
      return [line('cancelled', 'warning'), line(ending.kept)];
    case 'succeededUnread': {
      const { name, out, weightsDigest, why, next } = ending;
      return [
        [span('succeeded', 'good'), span(` ${name}`)],
        [],
        fact('result', out),
        fact('weights', weightsDigest),
        line(`Its report could not be read from here: ${why}`),
        [],
        [span('next: ', 'dim'), span(next, 'bold')],
      ];
    }
    case 'left':
      return [
        line(`${ending.name} goes on without this view`),
        ...ending.next.map(({ what, command }) => fact(what, command)),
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
  const { seconds, name, testViews } = report;
  const seen = testViews ? `, each in ${testViewsText(testViews)}` : '';
  const test = definedTest(report.test);
  return [
    [span('succeeded', 'good'), span(` ${name} in ${secondsText(Math.max(seconds.total, elapsed))}`)],
    [],
    fact('result', out),
    fact('report', resultFiles(out).page),
    fact('test', `${changeWords(report.baseline ?? {}, test)}, ${plural(test.count, nounOf(report.task))}${seen}`),
    ...(report.serving ? [fact(report.serving.isServed ? 'served' : 'not served', report.serving.reason)] : []),
    ...completionFacts(report),
    ...(checked?.checks.map((check) => fact('export', checkText(check, checked.command))) ?? []),
    ...calibrationFacts(report),
    ...nearDuplicateFacts(report, out),
    ...featureFacts(report),
    ...badSampleFacts(report, out),
    [],
    ...stageLines(report.stages, width),
    [],
    [span('next: ', 'dim'), span(predictCommand, 'bold')],
    ...adviceLines(report, betterCommand),
  ];
}

function adviceLines({ advice }: Report, command: string | undefined): Line[] {
  if (!advice) return [];
  const said = [span('better: ', 'dim'), span(`${advice.reason}${command ? ':' : ''}`)];
  return command ? [said, [span('  '), span(command, 'bold')]] : [said];
}

const labelCells = 13;

function fact(label: string, text: string): Line {
  return [span(label.padEnd(labelCells), 'dim'), span(text)];
}

/** Room for the end of a prompt, and for what the model has written after it. */
const [promptCells, completionCells] = [40, 120];

/** Lines with one text that the model has continued; the report's page has them all. */
function completionFacts({ completions: [first] = [] }: Report): Line[] {
  if (!first) return [];
  const { prompt, before, after } = first;
  const inLine = (text: string): string => plainText(text.replace(/\s+/g, ' '));
  const shown = (text: string): string =>
    `${elideStart(inLine(prompt), promptCells)}${elideEnd(inLine(text), completionCells)}`;
  return [fact('wrote before', shown(before)), fact('writes', shown(after))];
}

function calibrationFacts({ test: { calibrated } }: Report): Line[] {
  if (calibrated === undefined) return [];
  const { temperature, errorBefore, errorAfter } = calibrated;
  const error = `${lossText(errorBefore).trim()} → ${lossText(errorAfter).trim()}`;
  return [fact('calibration', `temperature ${temperature}, expected calibration error ${error}`)];
}

/** Part of the samples from which on nothing is said of the others, most of which nobody can compare. */
const comparedMin = 0.9;

function nearDuplicateFacts({ task = 'imageClassification', nearDuplicates, samples }: Report, out: string): Line[] {
  if (!nearDuplicates) return [];
  const { noun } = modalityOf(task);
  const { validation, test } = nearDuplicates.found;
  const sumOf = (counts: Readonly<Record<string, number>>): number =>
    splitNames.reduce((sum, set) => sum + (counts[set] ?? 0), 0);
  const [compared, all] = [sumOf(nearDuplicates.compared), sumOf(samples)];
  const part = compared < comparedMin * all ? `${compared} of ${plural(all, noun)} compared` : '';
  if (validation + test === 0) return part === '' ? [] : [fact('look-alikes', `none found, ${part}`)];
  const { report } = resultFiles(out);
  const found = `${plural(test, noun)} of test and ${validation} of validation look like one of an earlier set`;
  return [fact('look-alikes', `${found}${part && `, ${part}`}, listed in ${report} under nearDuplicates`)];
}

function featureFacts({ featureCache }: Report): Line[] {
  if (!featureCache || featureCache.read === 0) return [];
  const { read, computed, savedSeconds, writtenBytes, corrupt } = featureCache;
  const kept = writtenBytes > 0 ? `; ${bytesText(writtenBytes)} kept for the next run` : '';
  const damaged = corrupt > 0 ? `; damaged on disk and computed again: ${corrupt}` : '';
  const saved = `about ${secondsText(savedSeconds)} of computing saved`;
  return [fact('features', `computed ${computed} times, read ${read} times: ${saved}${kept}${damaged}`)];
}

function badSampleFacts({ badSamples }: Report, out: string): Line[] {
  const counts = Object.entries(badSamples.counts).filter(([, count]) => count > 0);
  if (counts.length === 0) return [];
  const total = counts.reduce((sum, [, count]) => sum + count, 0);
  const bySet = counts.map(([set, count]) => `${set} ${count}`).join(', ');
  const { report } = resultFiles(out);
  return [
    fact(
      'bad samples',
      `${plural(total, 'unreadable sample')} left out (${bySet}), listed in ${report} under badSamples`,
    ),
  ];
}

const columnGap = '  ';

/** The stages as a table, or one below the other where it does not fit. */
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

/** A cell of the table: words stand to the left, numbers to the right. */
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

/** The best value of the metric that the stage is judged by. */
function bestText({ best: { metric, value } }: StageReport): string {
  return `${metricTitle(metric)} ${metricText(metric, value)}`;
}
