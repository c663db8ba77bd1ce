// Text and JSON output of a sweep: a line whenever a trial reaches a rung or finishes, live progress of running trials
// on a terminal, and the best trials at the end.

import { plural, secondsText } from '@thaw/common/text/number-text.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import {
  leakLabel,
  leakOf,
  lossSummary,
  mainMetric,
  metricsIn,
  metricText,
  metricTitle,
  namedMetricsIn,
} from '@thaw/results/metric-text.ts';
import type { Report } from '@thaw/results/report.ts';
import { ranked, type SweepRules, type Trial } from '@thaw/sweep/compare-trials.ts';
import type { SweepShape } from '@thaw/sweep/cost.ts';
import { settingsText } from '@thaw/sweep/settings-text.ts';
import { spreadText, testedMetrics } from '@thaw/sweep/tested-metrics.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { line, paint, truncateLine } from '@thaw/terminal/styled-line.ts';
import type { ViewMode } from '@thaw/terminal/view-mode.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { createLiveArea } from '../view/live-area.ts';
import { progressText } from '../view/progress-text.ts';
import type { RunView } from '../view/run-view.ts';
import { guardTerminal } from '../view/terminal-guard.ts';
import type { SweepRecord } from './sweep-folder.ts';

export type SweepEnding =
  | { readonly kind: 'succeeded'; readonly trial: Trial; readonly report: Report; readonly record: SweepRecord }
  | { readonly kind: 'stopped' }
  /** `isBegun` is true if the sweep can be resumed. */
  | { readonly kind: 'failed'; readonly code: string; readonly message: string; readonly isBegun: boolean };

export interface SweepStart {
  readonly name: string;
  readonly rules: SweepRules;
  /** Maximum number of concurrent trials. */
  readonly atOnce: number;
  readonly shape: SweepShape;
  /** Trials from before the sweep was resumed. */
  readonly trials: readonly Trial[];
}

/** Commands and paths for the final summary. */
export interface SweepCommands {
  readonly predict: string;
  readonly resume: string;
  /** Path of the page with all trials, as it is shown. */
  readonly page: string;
  /** Path of the best trial's job file. */
  readonly bestJob: string;
}

export interface SweepView {
  begin(beginning: SweepStart): void;
  /** Returns the view of a running trial. */
  of(trial: Trial): Pick<RunView, 'update' | 'warn' | 'stopping'>;
  /** Shows a trial's result. */
  ended(trial: Trial): void;
  /** Announces that the best trial is being tested. */
  finishing(trial: Trial): void;
  end(ending: SweepEnding, commands: SweepCommands): void;
}

interface Streams {
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
}

export function createSweepView(mode: ViewMode, streams: Streams): SweepView {
  return mode === 'json' ? jsonView(streams) : textView(streams, mode === 'live');
}

const columnsDefault = 80;

function textView({ stdout, stderr }: Streams, isLive: boolean): SweepView {
  const area = createLiveArea(stderr);
  const running = new Map<number, string>();
  let metric = 'loss';
  let isStopping = false;
  const draw = (above: readonly string[] = []): void => {
    const width = (stderr.columns || columnsDefault) - 1;
    const block = [...running].map(([number, text]) =>
      paint(truncateLine(line(`  trial ${number}: ${text}`), width), false),
    );
    if (isLive) area.draw(above.map(plainText), block.length > 0 ? block : ['']);
    else for (const text of above) writeText(stderr, `${plainText(text)}\n`);
  };
  const removeGuard = isLive ? guardTerminal({ release: () => area.clear(), resume: draw }) : () => undefined;
  return {
    begin({ name, rules, shape, trials }) {
      metric = shape.metric;
      const before = trials.length > 0 ? `, ${trials.length} already started` : '';
      draw([`${name}: ${plural(rules.trials, 'trial')}${before}; ${halvingText(rules)}`]);
    },
    of: ({ number }) => ({
      update({ status }: JobUpdate__Output) {
        if (!status || !isLive || isStopping) return;
        running.set(number, progressText(status));
        draw();
      },
      warn: (message) => draw([`trial ${number}: warning: ${message}`]),
      // All running trials stop together and report the same message.
      stopping(how) {
        if (isStopping) return;
        isStopping = true;
        running.clear();
        draw([how]);
      },
    }),
    ended(trial) {
      running.delete(trial.number);
      draw([trialLine(trial, metric)]);
    },
    finishing: ({ number, test }) => (test ? undefined : draw([`trial ${number} is the best: testing it`])),
    end(ending, commands) {
      area.clear();
      removeGuard();
      if (ending.kind === 'succeeded') writeText(stdout, succeededText(ending, commands));
      else if (ending.kind === 'stopped') writeText(stderr, `stopped; resume with \`${commands.resume}\`\n`);
      else {
        const advice = ending.isBegun ? `fix the cause, then resume with \`${commands.resume}\`\n` : '';
        writeText(stderr, `error [${ending.code}] ${ending.message}\n${advice}`);
      }
    },
  };
}

function halvingText({ rungs, factor, testAll }: SweepRules): string {
  if (testAll) return 'each is trained to completion and tested';
  if (rungs.length === 0) return 'each is trained to completion';
  return `the best 1 in ${factor} continues after ${rungs.join(', ')} ${rungs.at(-1) === 1 ? 'epoch' : 'epochs'}`;
}

/** One line for a trial: " 3  accuracy 94.1 % after 3 epochs, 12 s  learningRate 0.003". */
function trialLine({ number, state, standings, settings, failure, seconds, test }: Trial, metric: string): string {
  const last = standings.at(-1);
  const value = test
    ? `test ${lossSummary(test)}`
    : last
      ? `${metricTitle(metric)} ${metricText(metric, last.value)} after ${plural(last.epochs, 'epoch')}`
      : '';
  const end = state === 'trained' && !test ? ' (final)' : '';
  const how = failure === undefined ? `${value}${end}, ${secondsText(seconds)}` : `${state}: ${failure.split('\n')[0]}`;
  return `${String(number).padStart(3)}  ${how}  ${settingsText(settings)}`;
}

const shownTrials = 5;

/** Summarizes the test metrics of a sweep that tests every trial. */
function testedText({ record, report }: Succeeded, { page, predict }: SweepCommands): string {
  const { trials, seconds, together } = record;
  const tested = trials.filter(({ test }) => test !== undefined);
  const pooledMetrics = new Map(
    namedMetricsIn(together ?? {}).map(({ name, value }) => [name, metricText(name, value)]),
  );
  const rows = testedMetrics(tested).map((testMetric) => {
    return [metricTitle(testMetric.name), spreadText(testMetric), pooledMetrics.get(testMetric.name) ?? ''];
  });
  const header = [
    `test${leakLabel(report.test)}`,
    'mean ± std',
    ...(together ? [`pooled (${together.count} samples)`] : []),
  ];
  const table = [header, ...rows];
  const widths = header.map((_, column) => Math.max(...table.map((row) => (row[column] ?? '').length)));
  return [
    `${tested.length} of ${plural(trials.length, 'trial')} tested in ${secondsText(seconds)}`,
    '',
    ...table.map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join('   ')
        .trimEnd(),
    ),
    '',
    `report       ${page}`,
    `next: ${predict}`,
    '',
  ].join('\n');
}

type Succeeded = Extract<SweepEnding, { kind: 'succeeded' }>;

function succeededText(ending: Succeeded, commands: SweepCommands): string {
  const { trial, report, record } = ending;
  if (trial.test) return testedText(ending, commands);
  const { metric } = record.shape;
  const best = ranked(record.trials, { isLessBetter: isLowerBetter(metric) }).slice(0, shownTrials);
  const testMetric = mainMetric(report.test);
  const test = testMetric
    ? `${testMetric.title} ${metricText(testMetric.name, testMetric.value)}`
    : `loss ${metricText('loss', report.test.loss)}`;
  return [
    `the best of ${plural(record.trials.length, 'trial')} in ${secondsText(record.seconds)}: trial ${trial.number}, test ${test}${leakLabel(report.test)}`,
    `  ${settingsText(trial.settings)}`,
    '',
    ...best.map((one) => trialLine(one, metric)),
    '',
    `report       ${commands.page}`,
    `job          ${commands.bestJob}`,
    `next: ${commands.predict}`,
    '',
  ]
    .map(plainText)
    .join('\n');
}

function jsonView({ stdout, stderr }: Streams): SweepView {
  const emit = (event: object): void => void writeText(stdout, `${JSON.stringify(event)}\n`);
  return {
    begin: ({ name, rules, atOnce, shape }) => emit({ kind: 'sweepBegun', name, atOnce, ...rules, ...shape }),
    of: ({ number }) => ({
      update: () => undefined,
      warn: (message) => writeText(stderr, `trial ${number}: warning: ${message}\n`),
      stopping: (how) => writeText(stderr, `trial ${number}: ${how}\n`),
    }),
    ended: ({ places: _places, ...trial }) => emit({ kind: 'trialCompared', ...trial }),
    finishing: ({ number }) => emit({ kind: 'sweepDecided', number }),
    end(ending, { predict }) {
      if (ending.kind === 'succeeded') {
        const { trial, report, record } = ending;
        const { weightsDigest, test } = report;
        const winner = {
          number: trial.number,
          settings: trial.settings,
          weightsDigest,
          test: { ...metricsIn(test), ...leakOf(test) },
        };
        const pooledMetrics = trial.test && { tested: testedMetrics(record.trials), together: record.together };
        emit({ kind: 'sweepEnded', outcome: 'succeeded', ...winner, ...pooledMetrics, predictCommand: predict });
      } else if (ending.kind === 'stopped') emit({ kind: 'sweepEnded', outcome: 'cancelled' });
      else emit({ kind: 'sweepEnded', outcome: 'failed', code: ending.code, message: ending.message });
    },
  };
}
