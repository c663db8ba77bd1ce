// The command `thaw nearest EMBEDDINGS QUERY…`, a nearest-neighbor search over the output of `thaw embed`.

import type { NearestOptions } from '@thaw/inference/embeddings/show-nearest.ts';
import { inferenceGpusOption } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import { positiveInteger } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { Command } from 'commander';

export function nearestCommand(world: World): Command {
  return new Command('nearest')
    .description('search embeddings for the nearest neighbors of a query')
    .argument('<embeddings>', '.npy or .parquet file written by `thaw embed`, local or in a bucket')
    .argument('<query...>', 'IDs of embedded samples, texts, or any input of `thaw embed`')
    .option('--top <k>', 'number of neighbors per query', positiveInteger, 5)
    .option('--page <file>', 'write an HTML page that shows each query with its neighbors')
    .option('--json', 'print one JSON line per query', false)
    .option('--model <model>', 'model that computed the embeddings, if it has moved')
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .action(async (embeddings: string, names: string[], options: NearestOptions) => {
      const { withInferenceContext } = await import('@thaw/inference/inference-context.ts');
      const { showNearest } = await import('@thaw/inference/embeddings/show-nearest.ts');
      await withInferenceContext(world, (context) => showNearest(context, embeddings, names, options));
    });
}
