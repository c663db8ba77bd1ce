// The command `thaw model compare JOB [SOURCE...]`, which ranks pretrained backbones on the job's dataset without
// fine-tuning them. Their frozen features are cached for the following run.

import { integerBetween, positiveInteger, setOption } from '@thaw/terminal/command/options.ts';
import { unlessStopped } from '@thaw/terminal/command/unless-stopped.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { defaultColumns } from '@thaw/terminal/text-columns.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { defaultComparisons } from '../model-trial/candidates.ts';
import { compareModels } from '../model-trial/compare-models.ts';
import { comparisonText } from '../model-trial/comparison-text.ts';
import { jobFileFor } from './job-to-run.ts';

interface CompareOptions {
  readonly set: readonly string[];
  readonly folds: number;
  readonly samples?: number;
  readonly processes?: number;
  readonly json: boolean;
}

const [foldsMin, foldsDefault, foldsMax] = [2, 5, 20];

export function compareCommand(world: World): Command {
  const { images, clips } = defaultComparisons;
  return new Command('compare')
    .description('compare pretrained backbones on your dataset by fitting a head to their frozen features')
    .argument('<job>', 'job file (YAML), or a dataset (folder or CSV/JSONL file) to create one for')
    .argument(
      '[sources...]',
      "models, as in model.source (default: the job's model and a few others that suit its data)",
    )
    .option(
      '--samples <n>',
      `maximum samples per model (default: ${images.samplesMax}, or ${clips.samplesMax} for clips)`,
      positiveInteger,
    )
    .option('--folds <n>', `number of cross-validation folds, ${foldsMin} to ${foldsMax}`, foldCount, foldsDefault)
    .option(
      '--processes <n>',
      'maximum number of worker processes (default: as many as fit on this machine)',
      positiveInteger,
    )
    .addOption(setOption())
    .option('--json', 'print JSON, including the metric of every fold', false)
    .action(async (given: string, sources: string[], { set, folds, samples, processes, json }: CompareOptions) => {
      const job = await jobFileFor(world, given, { use: 'comparing models on its dataset' });
      const ending = new AbortController();
      const settings = { sources, set, folds, samplesMax: samples, processesMax: processes, ending: ending.signal };
      const comparison = await unlessStopped(
        world,
        () => compareModels(world, job, settings),
        () => ending.abort(),
      );
      if (comparison === null) {
        return writeText(world.stderr, '\nstopped; run the same command to resume from the features computed so far\n');
      }
      const { isTTY, columns = defaultColumns } = world.stdout;
      const text = json
        ? `${JSON.stringify(comparison, null, 2)}\n`
        : `\n${comparisonText(comparison, isTTY ? columns : defaultColumns)}`;
      writeText(world.stdout, text);
    });
}

const foldCount = integerBetween(foldsMin, foldsMax);
