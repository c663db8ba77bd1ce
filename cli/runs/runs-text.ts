// Formats the output of `thaw runs` to fit the terminal: one line per run, followed by the settings that distinguish
// it. `--json` has all metrics and settings.

import { plural } from '@thaw/common/text/number-text.ts';
import { leakLabel, lossSummary, mainMetric, namedMetricText } from '@thaw/results/metric-text.ts';
import { settingsText, settingText, shortNames } from '@thaw/sweep/settings-text.ts';
import { padToWidth, plainText, wrapText } from '@thaw/terminal/display-width.ts';
import { elideEnd, elideStart, widest } from '@thaw/terminal/text-columns.ts';
import type { ListedRun } from './list-runs.ts';

export interface RunsTextOptions {
  /** How many columns the terminal has. */
  readonly columns: number;
  /** A folder as the user would type it. */
  readonly shown: (folder: string) => string;
}

const gap = '  ';
const folderWidthMin = 12;
/** Maximum number of lines for one run's settings. */
const settingLinesMax = 2;

/** Lines of at most `columns` cells. */
export function runsLines(runs: readonly ListedRun[], { columns, shown }: RunsTextOptions): string[] {
  const rows = runs.map((run) => ({
    folder: plainText(shown(run.folder)),
    facts: [run.state, new Date(run.begunAt).toISOString().slice(0, 16).replace('T', ' '), testText(run)],
    settings: settingLines(run, columns - gap.length),
  }));
  const widths = [0, 1, 2].map((column) => widest(rows.map(({ facts }) => facts[column] ?? '')));
  const usedWidth = widths.reduce((sum, width) => sum + gap.length + width, 0);
  const room = Math.max(folderWidthMin, columns - usedWidth);
  const folderWidth = Math.min(room, widest(rows.map(({ folder }) => folder)));
  return rows.flatMap(({ folder, facts, settings }) => {
    const cells = facts.map((text, column) => padToWidth(text, widths[column] ?? 0));
    // Keep the end of the path, which distinguishes the folders.
    const row = [padToWidth(elideStart(folder, folderWidth), folderWidth), ...cells].join(gap).trimEnd();
    return [elideEnd(row, columns), ...settings.map((text) => `${gap}${text}`)];
  });
}

function testText({ test }: ListedRun): string {
  if (!test) return '-';
  const main = mainMetric(test);
  return `test ${main ? namedMetricText(main) : lossSummary(test)}${leakLabel(test)}`;
}

function settingLines(run: ListedRun, width: number): string[] {
  const text = plainText(differenceText(run));
  if (text === '') return [];
  const lines = wrapText(text, width);
  if (lines.length <= settingLinesMax) return lines;
  const last = settingLinesMax - 1;
  return [...lines.slice(0, last), elideEnd(lines.slice(last).join(' '), width)];
}

/** Describes the settings that distinguish a run, or a sweep's trial count and best settings. */
function differenceText({ settings, trials }: ListedRun): string {
  if (trials === null) return runSettingsText(settings);
  const values = settingsText(settings);
  return values === '' ? plural(trials, 'trial') : `the best of ${plural(trials, 'trial')}: ${values}`;
}

/** Formats the fields that the run sets. Short names are the same across runs, even if some runs lack a field. */
function runSettingsText(settings: ListedRun['settings']): string {
  const names = shortNames(Object.keys(settings));
  return Object.entries(settings)
    .filter(([, value]) => value !== null)
    .map(([field, value]) => `${names.get(field)} ${settingText(value)}`)
    .join(', ');
}
