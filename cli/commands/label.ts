// The command `thaw label OUT FILE… --to FOLDER`, which pre-labels unlabeled files in an annotation tool's format. The
// least confident predictions come first, so that annotators correct those first.

import type { LabelOptions } from '@thaw/inference/labeling/label-inputs.ts';
import { inferenceGpusOption } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import { positiveInteger, scoreNumber } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { Command } from 'commander';

export function labelCommand(world: World): Command {
  return new Command('label')
    .description('pre-label files for review in an annotation tool')
    .argument('<out>', 'output folder of a finished run, local or in a bucket')
    .argument('<file...>', 'files, folders, tables or tar shards, local or in a bucket')
    .requiredOption('--to <path>', 'new folder or file for the labels, ordered least confident first')
    .option('--as <format>', 'annotation format, such as cvat or csv (default: the format of the training data)')
    .option('--limit <n>', 'keep only the first n samples, skipping near-duplicates', positiveInteger)
    .option(
      '--score <min>',
      'confidence threshold for objects, from 0 to 1 (default: the one chosen on the validation set)',
      scoreNumber,
    )
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .action(async (out: string, names: string[], options: LabelOptions) => {
      const { withInferenceContext } = await import('@thaw/inference/inference-context.ts');
      const { labelInputs } = await import('@thaw/inference/labeling/label-inputs.ts');
      await withInferenceContext(world, (context) => labelInputs(context, out, names, options));
    });
}
