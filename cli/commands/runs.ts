// The commands `thaw runs`, which lists the runs in a folder, and `thaw runs compare`, which writes an HTML comparison
// of runs or of a sweep's trials.

import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { metricTitle } from '@thaw/results/metric-text.ts';
import { resultPaths } from '@thaw/results/result-files.ts';
import { ownSweepFiles, sweepFiles } from '@thaw/results/sweep-files.ts';
import { isForeignFile } from '@thaw/terminal/command/local-paths.ts';
import { shownPath } from '@thaw/terminal/command/paths.ts';
import { protectForeignFile, protectInputs } from '@thaw/terminal/command/protect-inputs.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { defaultColumns, elideEnd } from '@thaw/terminal/text-columns.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { comparePage } from '../runs/compare-page.ts';
import { type ListedRun, listRuns } from '../runs/list-runs.ts';
import { comparedRuns, readRun, type StoredRun, shareValidationSet } from '../runs/read-runs.ts';
import { runsLines } from '../runs/runs-text.ts';
import { sweepComparison } from '../runs/sweep-comparison.ts';
import { readSweepRecord } from '../sweep/sweep-folder.ts';

export function runsCommand(world: World): Command {
  return new Command('runs')
    .description('list and compare runs: outcomes, metrics and settings')
    .argument('[folder]', 'parent folder of the output folders', 'out')
    .option('--json', 'print JSON', false)
    .action(async (folder: string, { json }: { readonly json: boolean }) => {
      const { runs, unread } = await listRuns(path.resolve(world.cwd, folder));
      for (const reason of unread) writeText(world.stderr, `warning: ${plainText(reason)}\n`);
      writeText(world.stdout, json ? `${JSON.stringify(runs.map(asJson), null, 2)}\n` : listed(world, runs));
    })
    .addCommand(compareCommand(world));
}

function compareCommand(world: World): Command {
  return new Command('compare')
    .description('write an HTML page that compares runs or the trials of a sweep')
    .argument('<folders...>', 'output folders of the runs, or of one sweep')
    .option('-o, --output <file>', 'HTML file to write', 'runs.html')
    .action(async (folders: readonly string[], { output }: { readonly output: string }) => {
      const file = path.resolve(world.cwd, output);
      const destination = {
        option: '--output',
        writes: [file],
        isForeign: await isForeignFile(file, /<meta name="generator" content="Thaw">/),
      };
      await protectInputs(
        world,
        destination,
        folders.flatMap((folder) => runInputs(path.resolve(world.cwd, folder))),
      );
      protectForeignFile(destination);
      const page = comparePage(await comparison(world, folders, path.dirname(file)));
      await writeFileAtomic(file, page, 'writing the comparison page');
      writeText(world.stdout, `${plainText(shownPath(world, file))}\n`);
    });
}

/** A sweep's own report is a comparison page, so it may be written again. */
function runInputs(out: string): string[] {
  const { record, page, trials } = sweepFiles(out);
  if (!existsSync(record)) return resultPaths(out);
  const ofTrials = existsSync(trials)
    ? readdirSync(trials).flatMap((name) => resultPaths(path.join(trials, name)))
    : [];
  return [...resultPaths(out).filter((file) => file !== page), ...ownSweepFiles(out), ...ofTrials];
}

async function comparison(world: World, folders: readonly string[], page: string) {
  const paths = folders.map((folder) => path.resolve(world.cwd, folder));
  const [first = ''] = paths;
  const sweep = paths.length === 1 ? await readSweepRecord(first) : null;
  if (sweep) return sweepComparison(first, sweep, page);
  const runs = await Promise.all(paths.map(readRun));
  const [{ metric }] = runs as [StoredRun];
  const other = runs.find((run) => run.metric !== metric);
  if (other) {
    const found = `${other.name} uses ${metricTitle(other.metric)}, but ${runs[0]?.name} uses ${metricTitle(metric)}`;
    throw new ThawError('DataInvalid', `${found}; expected runs with the same output.metric`);
  }
  const names = runs.map(({ name }) => name).join(', ');
  const isRanked = await shareValidationSet(runs);
  const lead = isRanked
    ? `Compared by ${metricTitle(metric)} on their validation sets.`
    : 'The runs have different validation samples or classes, so they are not ranked. To compare the models, run `thaw evaluate` on the same new samples.';
  const compared = await comparedRuns(runs, page, { isRanked });
  return { title: elideEnd(names, 80), lead, metric, runs: compared, isRanked, bestJob: null };
}

function listed(world: World, runs: readonly ListedRun[]): string {
  if (runs.length === 0) return 'no runs found\n';
  const { isTTY, columns = defaultColumns } = world.stdout;
  const shown = (folder: string): string => shownPath(world, folder);
  const lines = runsLines(runs, { columns: isTTY ? columns : defaultColumns, shown });
  return `${lines.join('\n')}\n${plural(runs.length, 'run')}; \`${world.command} runs compare A B\` plots them\n`;
}

function asJson({ begunAt, ...run }: ListedRun): object {
  return { ...run, begunAt: new Date(begunAt).toISOString() };
}
