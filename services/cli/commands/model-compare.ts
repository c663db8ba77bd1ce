// The command `thaw model compare JOB [SOURCE...]`, which says which of a few pretrained networks suits the job's data.
// It trains none of them, and keeps their frozen features for the run that follows.

import { Command, InvalidArgumentError } from 'commander';
import { setOption, wholeNumber } from '../arguments/options.ts';
import { usualComparisons } from '../comparing/candidates.ts';
import { compareNetworks } from '../comparing/compare-networks.ts';
import { comparisonText } from '../comparing/comparison-text.ts';
import { defaultColumns } from '../inference/text-columns.ts';
import { unlessStopped } from '../job-control/unless-stopped.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { jobFileFor } from './job-to-run.ts';

interface CompareOptions {
  readonly set: readonly string[];
  readonly folds: number;
  readonly samples?: number;
  readonly processes?: number;
  readonly json: boolean;
}

const [foldsMin, usualFolds, foldsMax] = [2, 5, 20];

export function compareCommand(world: World): Command {
  const { pictures, clips } = usualComparisons;
  return new Command('compare')
    .description('compare pretrained networks on your data, by their frozen features and a quick head')
    .argument('<job>', 'job file (YAML), or a folder or table (.csv) of samples, for which one is written')
    .argument('[sources...]', "networks, as in model.source (default: the job's own, and a few that suit its data)")
    .option(
      '--samples <n>',
      `most samples that each network sees (default: ${pictures.samplesMax}, of clips ${clips.samplesMax})`,
      wholeNumber,
    )
    .option('--folds <n>', `folds of the cross-validation, ${foldsMin} to ${foldsMax}`, foldCount, usualFolds)
    .option('--processes <n>', 'most processes that compute (default: as many as there is room for)', wholeNumber)
    .addOption(setOption())
    .option('--json', 'as JSON, with the figure of every fold', false)
    .action(async (given: string, sources: string[], { set, folds, samples, processes, json }: CompareOptions) => {
      const job = await jobFileFor(world, given, { use: 'whose data the networks are compared on' });
      const ending = new AbortController();
      const wishes = { sources, set, folds, samplesMax: samples, processesMax: processes, ending: ending.signal };
      const comparison = await unlessStopped(
        world,
        () => compareNetworks(world, job, wishes),
        () => ending.abort(),
      );
      if (comparison === null) {
        return writeText(world.stderr, '\nstopped; the same command goes on with the features that are computed\n');
      }
      const { isTTY, columns = defaultColumns } = world.stdout;
      const text = json
        ? `${JSON.stringify(comparison, null, 2)}\n`
        : `\n${comparisonText(comparison, isTTY ? columns : defaultColumns)}`;
      writeText(world.stdout, text);
    });
}

function foldCount(text: string): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= foldsMin && value <= foldsMax) return value;
  throw new InvalidArgumentError(`found "${text}"; expected a whole number from ${foldsMin} to ${foldsMax}`);
}
