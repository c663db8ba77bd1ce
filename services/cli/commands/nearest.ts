// The command `thaw nearest VECTORS QUERY…`, which shows the samples of an embedded set that are most like each query.

import { Command } from 'commander';
import { wholeNumber } from '../arguments/options.ts';
import type { NearestOptions } from '../embeddings/show-nearest.ts';
import { engineOption } from '../inference/engine-choice.ts';
import type { World } from '../world.ts';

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
      const { withScratch } = await import('../embeddings/named-samples.ts');
      const { showNearest } = await import('../embeddings/show-nearest.ts');
      await withScratch(world, (work) => showNearest(work, vectors, names, options));
    });
}
