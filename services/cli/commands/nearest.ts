// The command `thaw nearest VECTORS QUERY…`, which shows the samples of an embedded set that are most like each query.

import { Command } from 'commander';
import { engineOption } from '../results/engine-choice.ts';
import type { NearestOptions } from '../vectors/show-nearest.ts';
import type { World } from '../world.ts';
import { wholeNumber } from './options.ts';

export function nearestCommand(world: World): Command {
  return new Command('nearest')
    .description('the samples of an embedded set that are most like a file, a text or one of its own')
    .argument('<vectors>', '.npy or .parquet file of `thaw embed`')
    .argument('<query...>', 'files, folders of them, ids of the set, texts or lists of them; -: what stdin holds')
    .option('--top <k>', 'samples shown for each query', wholeNumber, 5)
    .option('--page <file>', 'write a page (.html) that shows each query with its nearest samples')
    .option('--json', 'one JSON object for each query, a line each', false)
    .option('--model <model>', 'the network that made the vectors, if it has been moved')
    .addOption(engineOption())
    .action(async (vectors: string, names: string[], options: NearestOptions) => {
      const { withScratch } = await import('../vectors/named-samples.ts');
      const { showNearest } = await import('../vectors/show-nearest.ts');
      await withScratch(world, (work) => showNearest(work, vectors, names, options));
    });
}
