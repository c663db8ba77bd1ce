// Writes the list of `thaw runs` so that it fits the terminal: a line for each run, and below it in what the run differs from
// the others. `--json` has every figure and setting; this has those that tell runs apart at a glance.

import { figureWords, lossWords, mainFigure } from '@thaw/common/results/metric-text.ts';
import { settingsText, settingText, shortNames } from '@thaw/common/sweep/settings-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { elideEnd, elideStart, widest } from '../inference/text-columns.ts';
import { padToWidth, plainText, wrapText } from '../view/display-width.ts';
import type { ListedRun } from './list-runs.ts';

export interface RunsTextOptions {
  /** How many columns the terminal has. */
  readonly columns: number;
  /** A folder as the user would type it. */
  readonly shown: (folder: string) => string;
}

const gap = '  ';
const folderWidthMin = 12;
/** Most lines that say in what one run differs. */
const settingLinesMax = 2;

/** Lines of at most `columns` cells. */
export function runsLines(runs: readonly ListedRun[], { columns, shown }: RunsTextOptions): string[] {
  const rows = runs.map((run) => ({
    folder: plainText(shown(run.folder)),
    facts: [run.state, new Date(run.begunAt).toISOString().slice(0, 16).replace('T', ' '), testWords(run)],
    settings: settingLines(run, columns - gap.length),
  }));
  const widths = [0, 1, 2].map((column) => widest(rows.map(({ facts }) => facts[column] ?? '')));
  const taken = widths.reduce((sum, width) => sum + gap.length + width, 0);
  const room = Math.max(folderWidthMin, columns - taken);
  const folderWidth = Math.min(room, widest(rows.map(({ folder }) => folder)));
  return rows.flatMap(({ folder, facts, settings }) => {
    const cells = facts.map((text, column) => padToWidth(text, widths[column] ?? 0));
    // The end of a folder's name tells it from the others.
    const row = [padToWidth(elideStart(folder, folderWidth), folderWidth), ...cells].join(gap).trimEnd();
    return [elideEnd(row, columns), ...settings.map((text) => `${gap}${text}`)];
  });
}

function testWords({ test }: ListedRun): string {
  if (!test) return '-';
  const main = mainFigure(test);
  return `test ${main ? figureWords(main) : lossWords(test)}`;
}

function settingLines(run: ListedRun, width: number): string[] {
  const text = plainText(differenceText(run));
  if (text === '') return [];
  const lines = wrapText(text, width);
  if (lines.length <= settingLinesMax) return lines;
  const last = settingLinesMax - 1;
  return [...lines.slice(0, last), elideEnd(lines.slice(last).join(' '), width)];
}

/** In what a run differs from the others; of a sweep, how many trials it has, and what the best one had. */
function differenceText({ settings, trials }: ListedRun): string {
  if (trials === null) return ownSettings(settings);
  const values = settingsText(settings);
  return values === '' ? plural(trials, 'trial') : `the best of ${plural(trials, 'trial')}: ${values}`;
}

/** The fields that the run has. Each is called the same for all runs, also where some do not have it. */
function ownSettings(settings: ListedRun['settings']): string {
  const names = shortNames(Object.keys(settings));
  return Object.entries(settings)
    .filter(([, value]) => value !== null)
    .map(([field, value]) => `${names.get(field)} ${settingText(value)}`)
    .join(', ');
}
