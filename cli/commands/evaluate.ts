// The command `thaw evaluate OUT DATA`, which computes the metrics of a trained model on labeled data. Batching,
// summation and metrics are the same as in training, so a job's test set reproduces the metrics in its report.

import type { EvaluateOptions } from '@thaw/inference/evaluation/evaluate-data.ts';
import { inferenceGpusOption } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { Command } from 'commander';

export function evaluateCommand(world: World): Command {
  return new Command('evaluate')
    .description('evaluate a trained model on labeled data')
    .argument('<out>', 'output folder of a finished run, local or in a bucket')
    .argument(
      '<data>',
      'folder with one subfolder per class, folder of texts (language models), CSV/JSONL file with labels, ' +
        'tar shards or annotation tool export, local or in a bucket, or example:NAME',
    )
    .option('--include-seen', 'also score the samples that the model was trained on, which inflates the metrics')
    .option('--json', 'print JSON', false)
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .action(async (out: string, data: string, options: EvaluateOptions) => {
      const { withInferenceContext } = await import('@thaw/inference/inference-context.ts');
      const { evaluateData } = await import('@thaw/inference/evaluation/evaluate-data.ts');
      await withInferenceContext(world, (context) => evaluateData(context, out, data, options));
    });
}
