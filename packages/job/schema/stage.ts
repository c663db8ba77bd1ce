// One stage of the schedule: its complete set of trainable tensors, its learning rates and its stopping rule.

import { enumWithAliases } from '@thaw/common/schema/aliases.ts';
import { count, notNegative, positive } from '@thaw/common/schema/fields.ts';
import { localStepsMax } from '@thaw/schedule/rounds.ts';
import { metricNames } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';

const pattern = z.string().min(1).max(1024);
const listOf = (item: z.ZodString) => z.array(item).min(1).max(256);

/** Patterns that select layers to train. */
export const selection = listOf(pattern);

/**
 * Rejects a misspelled function without loading the model, so the API server catches it too. No layer has such a path.
 */
const knownPattern = pattern.regex(
  /^((last|block|ranked)\(.*|[^(]*[/*?].*|[^(]*)$/,
  'expected a glob over layer paths, last(n), block(NAME), ranked(n) or adapters',
);

export const stageSchema = z
  .strictObject({
    name: z
      .string()
      .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 'expected lower-case letters, digits and dashes, at most 63')
      .describe('Name of the stage, unique within the job.'),
    trainable: listOf(knownPattern)
      .optional()
      .describe(
        'Layers to train; all others are frozen. Entries are globs over layer paths (head/**, backbone/block5_*), ' +
          'last(n) for the last n backbone blocks, block(NAME), adapters, or ranked(n) for the n blocks with the ' +
          'largest relative gradient norm, measured once before first use. Required without model.adapters; ' +
          'with adapters, the default is adapters and head/**.',
      ),
    epochs: count('Maximum number of epochs.').optional(),
    steps: count('Maximum number of optimizer steps, instead of epochs.').optional(),
    advanceOn: z
      .strictObject({
        metric: enumWithAliases(metricNames).describe('Validation metric to monitor.'),
        mode: z
          .enum(['min', 'max'])
          .optional()
          .describe('Whether to minimize or maximize the metric. Default: min if lower is better, as for loss.'),
        patience: count('Number of epochs without improvement after which the stage ends.').default(3),
        minDelta: notNegative('Minimum change that counts as an improvement.').default(0),
        minEpochs: count(
          'Number of epochs to train before comparing them. No earlier epoch is selected as the best. Default: 1.',
        ).optional(),
        baseline: z
          .enum(['previousStage'])
          .optional()
          .describe(
            "previousStage: an epoch counts as an improvement only if it also beats the previous stage's best epoch, " +
              'so a stage that does not help ends after `patience` epochs.',
          ),
      })
      .optional()
      .describe('Early stopping: ends the stage when a validation metric stops improving.'),
    learningRate: positive("Peak learning rate of the stage. Default: the optimizer's.").optional(),
    warmup: z
      .int()
      .min(0)
      .default(0)
      .describe(
        'Linear learning-rate warmup steps. Must be 0 for oneCycle and slantedTriangular, which include warmup.',
      ),
    curve: z
      .enum(['constant', 'cosine', 'linear', 'oneCycle', 'slantedTriangular'])
      .default('constant')
      .describe('Learning-rate scheduler applied after warmup.'),
    layerDecay: z
      .number()
      .gt(0)
      .max(1)
      .default(1)
      .describe('Layer-wise learning-rate decay: a factor applied once per block, from the output toward the input.'),
    batchNorm: z
      .enum(['frozen', 'adapt', 'train'])
      .default('frozen')
      .describe(
        'Batch normalization mode. frozen: running statistics are never updated. train: unfrozen layers use the ' +
          "statistics of their shard's micro-batch and update their running statistics. adapt: the statistics of " +
          'frozen layers are re-estimated once on the training set.',
      ),
    optimizerState: z
      .enum(['keep', 'reset'])
      .default('keep')
      .describe('Whether tensors trained in an earlier stage keep their optimizer state, such as momentum.'),
    onEnter: z
      .enum(['continue', 'restoreBest'])
      .default('continue')
      .describe("Whether the stage starts from the previous stage's final weights or from its best weights."),
    onWorse: z
      .enum(['keep', 'rollback'])
      .optional()
      .describe(
        "Whether to keep or undo the stage if its best epoch is worse than the previous stage's. `keep` also exports a language model that is worse than before training. Default: rollback.",
      ),
    l2sp: notNegative('L2-SP regularization toward the pretrained weights w₀: the α in α/2·‖w−w₀‖².').default(0),
    microBatch: z.int().min(2).max(4096).optional().describe('Overrides train.microBatch for this stage.'),
    localSteps: z.int().min(1).max(localStepsMax).optional().describe('Overrides train.localSteps for this stage.'),
    ema: z.number().min(0).lt(1).optional().describe('Overrides train.ema.decay for this stage; 0 disables EMA.'),
  })
  .describe('One training stage.');
