// The command `thaw embed MODEL INPUT… --out FILE`, which writes an embedding for each sample in a format that NumPy
// and vector databases read. Similar samples have embeddings with high cosine similarity.

import type { EmbedOptions } from '@thaw/inference/embeddings/embed-samples.ts';
import { partOption } from '@thaw/inference/inputs/input-parts.ts';
import { compileOption, inferenceGpusOption, noCompileOption } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import { positiveInteger, setOption } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';

export function embedCommand(world: World): Command {
  const set = setOption();
  set.description = 'set model.input, model.cut or model.weights of a pretrained model, e.g. model.input.size=128';
  return new Command('embed')
    .description('compute embeddings of images, clips or texts')
    .argument(
      '<model>',
      'output folder of a finished run, local or in a bucket, or a pretrained model as in model.source: hf:OWNER/NAME',
    )
    .argument('<input...>', 'files, folders, tables or tar shards, local or in a bucket, example:NAME, or - for stdin')
    .requiredOption(
      '--out <file|url>',
      'NAME.parquet, or NAME.npy (also writes NAME.ids.jsonl and NAME.about.json), local or in a bucket',
    )
    .addOption(partOption())
    .option(
      '--processes <n>',
      'maximum number of worker processes (default: 1 on a GPU, else as many as fit on this machine)',
      positiveInteger,
    )
    .addOption(set)
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .addOption(compileOption())
    .addOption(noCompileOption())
    .action(async (model: string, names: string[], options: EmbedOptions) => {
      const { withInferenceContext } = await import('@thaw/inference/inference-context.ts');
      const { embedSamples } = await import('@thaw/inference/embeddings/embed-samples.ts');
      if (await withInferenceContext(world, (context) => embedSamples(context, model, names, options))) return;
      writeText(world.stderr, '\nstopped; run the same command to resume from the embeddings computed so far\n');
    });
}
