// The command `thaw embed MODEL INPUT… --out FILE`, which writes a vector for each sample in a form that NumPy and vector
// databases read. Samples that look alike have vectors that point in nearly the same direction.

import { Command } from 'commander';
import { setOption, wholeNumber } from '../arguments/options.ts';
import type { EmbedOptions } from '../embeddings/embed-samples.ts';
import { engineOption } from '../inference/engine-choice.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

export function embedCommand(world: World): Command {
  const set = setOption();
  set.description =
    'of a pretrained network: model.input, model.cut or model.weights as in a job: model.input.size=128';
  set.defaultValueDescription = 'none';
  return new Command('embed')
    .description('writes a vector for each picture, clip or text, as .npy or Parquet')
    .argument('<model>', 'output folder of a finished run, or a network as in model.source: hf:OWNER/NAME')
    .argument('<input...>', 'files, folders of them, lists of texts, example:NAME; -: what stdin holds')
    .requiredOption('--out <file>', 'NAME.parquet, or NAME.npy with NAME.ids.jsonl and NAME.about.json beside it')
    .option('--processes <n>', 'most processes that compute (default: as many as there is room for)', wholeNumber)
    .addOption(set)
    .addOption(engineOption())
    .action(async (model: string, names: string[], options: EmbedOptions) => {
      const { withScratch } = await import('../embeddings/named-samples.ts');
      const { embedSamples } = await import('../embeddings/embed-samples.ts');
      if (await withScratch(world, (work) => embedSamples(work, model, names, options))) return;
      writeText(world.stderr, '\nstopped; the same command goes on with the vectors that are computed\n');
    });
}
