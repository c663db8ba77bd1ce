// The command `thaw embed MODEL INPUT… --out FILE`, which writes a vector for each sample in a form that NumPy and vector
// databases read. Samples that look alike have vectors that point in nearly the same direction.

import { Command } from 'commander';
import { engineOption } from '../results/engine-choice.ts';
import type { EmbedOptions } from '../vectors/embed-samples.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { setOption, wholeNumber } from './options.ts';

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
      const { withScratch } = await import('../vectors/named-samples.ts');
      const { embedSamples } = await import('../vectors/embed-samples.ts');
      if (await withScratch(world, (work) => embedSamples(work, model, names, options))) return;
      writeText(world.stderr, '\nstopped; the same command goes on with the vectors that are computed\n');
    });
}
