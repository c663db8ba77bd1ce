// spec.train: loss, optimizer, and the schedule of stages.

import { z } from 'zod';
import { taskNames } from '../../task-names.ts';
import { objectiveOf } from '../../tasks.ts';
import { classWeightsSchema } from './class-weights.ts';
import { count, fraction, notNegative, oneOf, positive } from './fields.ts';
import { stageSchema } from './stage.ts';

const learningRate = positive('Peak learning rate; a stage may set its own.');
const epsilon = positive('Keeps a division from exploding.').default(1e-7);
const betas = {
  beta1: fraction('Decay of the mean of gradients.').default(0.9),
  beta2: fraction('Decay of the mean of squared gradients.').default(0.999),
};

export const optimizerSchema = oneOf({
  sgd: z.strictObject({ learningRate }).describe('Plain gradient descent.'),
  momentum: z
    .strictObject({
      learningRate,
      momentum: fraction('Part of the velocity that stays.').default(0.9),
      nesterov: z.boolean().default(false).describe('Nesterov momentum.'),
    })
    .describe('Gradient descent with momentum.'),
  adam: z.strictObject({ learningRate, ...betas, epsilon }).describe('Adam.'),
  adamw: z
    .strictObject({
      learningRate,
      ...betas,
      epsilon,
      weightDecay: notNegative('Decoupled decay of kernels.').default(0.01),
    })
    .describe('Adam with decoupled weight decay.'),
  rmsprop: z
    .strictObject({
      learningRate,
      rho: fraction('Decay of the mean of squared gradients.').default(0.9),
      epsilon,
      momentum: fraction('Part of the velocity that stays.').default(0),
    })
    .describe('RMSprop.'),
}).describe('The optimizer: exactly one key.');

/** The losses of all tasks; which of them a task takes is checked with the other fields. */
export const lossSchema = oneOf(
  Object.assign({}, ...taskNames.map((task) => objectiveOf(task).losses)) as Readonly<Record<string, z.ZodType>>,
).describe(
  'The loss, of training and of every evaluation: exactly one key. Default: what the task implies, for classes crossEntropy.',
);

const mixing = (alpha: number, meaning: string) =>
  z
    .strictObject({
      alpha: positive('Shares are drawn from Beta(alpha, alpha), one for each shard and step.').default(alpha),
      at: z
        .enum(['pixels', 'boundary'])
        .default('pixels')
        .describe(
          'What is mixed. boundary: the features of the frozen part, which stay cached. pixels: the frozen part runs again in every step.',
        ),
    })
    .describe(meaning);

/** The preset of a job that says nothing about its stages. */
export const usualPreset = 'linear-probe';
/** Most epochs of a stage that does not say how long it is; it ends where its loss no longer falls. */
export const usualEpochs = 100;

export const scheduleSchema = z
  .strictObject({
    preset: z
      .enum(['linear-probe', 'last-blocks', 'lp-ft', 'ulmfit', 'fastai', 'full', 'auto'])
      .optional()
      .describe(
        'Ready-made stages, which `thaw plan` shows. linear-probe: the head alone. last-blocks: the head, the ' +
          'last block, then the last two, each while it helps. lp-ft: the head, then everything. ulmfit: one ' +
          'more block in each stage, from the end. full: everything at once. fastai: its fine_tune, with one ' +
          'epoch of the head, then everything at half the rate, falling to a hundredth at the input, both with ' +
          'oneCycle. auto: the head, then up to three blocks, one by one in a measured order. In a language ' +
          'model the last two blocks replace the head.',
      ),
    epochs: count("Epochs of each of a preset's stages.").optional(),
    stages: z.array(stageSchema).min(1).max(64).optional().describe('The stages, in order.'),
  })
  .describe(
    'What is trainable when: a preset or a list of stages. Default: the new head alone, until its loss no longer falls; of a ' +
      'language model the last two blocks, for 3 epochs at most; of a chat model for up to 10, where it has few rows.',
  );
export type Schedule = z.infer<typeof scheduleSchema>;

export const trainSchema = z
  .strictObject({
    seed: z.int().min(0).max(4294967295).default(1).describe('Of every random number of the job.'),
    microBatch: z
      .int()
      .min(2)
      .max(4096)
      .optional()
      .describe(
        'Samples that one shard gives to one step; a step uses shards x microBatch. Default: 16; down to 2 for networks made for clips, by the number of their patches; 2 or 4 where answers have places, and 2 for language and chat models.',
      ),
    loss: lossSchema.optional(),
    optimizer: optimizerSchema
      .optional()
      .describe(
        'The optimizer: exactly one key. Default: adam, at 1e-3 or at the rate that suits the network, as 1e-4 does V-JEPA 2.',
      ),
    gradientClip: z
      .strictObject({ norm: positive('Largest global norm.') })
      .optional()
      .describe('Scales the gradient down to this norm.'),
    gradientPrecision: z
      .enum(['int32', 'int16'])
      .default('int32')
      .describe(
        'How gradients are summed. int16 halves the bytes between machines, and rounds without bias: to a ' +
          'thousandth of the largest gradient with 8 shards, a hundredth with 64.',
      ),
    l2: notNegative('λ of λ/2·‖w‖² on kernels, which is l2(λ/2) in Keras.').default(0),
    onNonFinite: z.enum(['fail', 'skipStep']).default('fail').describe('What a NaN or infinite gradient does.'),
    classWeights: classWeightsSchema.optional(),
    mixup: mixing(
      0.2,
      'Blends each sample, and its target, with another of its micro-batch. With cutmix too, each is drawn half of the time.',
    ).optional(),
    cutmix: mixing(
      1,
      'Pastes a box of another sample of the micro-batch into each; the target is shared by area.',
    ).optional(),
    ema: z
      .strictObject({
        decay: z.number().min(0).lt(1).default(0.99).describe("Part of the average that stays; Keras' ema_momentum."),
      })
      .optional()
      .describe(
        'Moving average of the weights. It is evaluated, kept as best and exported, and the next stage starts from it.',
      ),
    schedule: scheduleSchema.optional(),
  })
  .describe('How it is trained.');
