// The command `thaw predict OUT FILE…`, which runs inference with a trained model. Samples are preprocessed as in
// training. Unreadable files are reported and set the exit status to 1; the other files still get predictions.

import { partOption } from '@thaw/inference/inputs/input-parts.ts';
import { compileOption, inferenceGpusOption, noCompileOption } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import type { PredictOptions } from '@thaw/inference/prediction/predict-inputs.ts';
import { positiveInteger, scoreNumber } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { Command } from 'commander';

export function predictCommand(world: World): Command {
  return new Command('predict')
    .description('run inference with a trained model')
    .argument('<out>', 'output folder of a finished run, local or in a bucket')
    .argument(
      '[file...]',
      'files, folders, tables or tar shards, local or in a bucket, or - for stdin (default: stdin)',
    )
    .option('--top <k>', 'number of most probable labels to show per sample', positiveInteger, 3)
    .option(
      '--csv <file|url>',
      'write the full predictions to a CSV file, local or in a bucket; a stopped command resumes',
    )
    .addOption(partOption())
    .option('--question <text>', 'question answering: the question to ask about each text')
    .option('--context <text>', 'question answering: the context, instead of a file')
    .option(
      '--draw <folder>',
      'write images with the predicted objects or masks drawn on them, or an HTML player for action segments and timelines',
    )
    .option('--masks <folder>', 'write PNG masks with a class or instance index per pixel')
    .option(
      '--score <min>',
      'confidence threshold for objects and actions, from 0 to 1 (default: the one chosen on the validation set)',
      scoreNumber,
    )
    .option('--json', 'print the full predictions as JSON lines', false)
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .addOption(compileOption())
    .addOption(noCompileOption())
    .action(async (out: string, names: string[], options: PredictOptions) => {
      const { withInferenceContext } = await import('@thaw/inference/inference-context.ts');
      const { predictInputs } = await import('@thaw/inference/prediction/predict-inputs.ts');
      await withInferenceContext(world, (context) => predictInputs(context, out, names, options));
    });
}
