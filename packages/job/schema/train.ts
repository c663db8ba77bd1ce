// spec.train: loss, optimizer, and the schedule of stages.

import { classWeightsSchema } from '@thaw/common/schema/class-weights.ts';
import { count, fraction, notNegative, oneOf, positive } from '@thaw/common/schema/fields.ts';
import { taskNames } from '@thaw/common/task-names.ts';
import { localStepsMax } from '@thaw/schedule/rounds.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';
import { stageSchema } from './stage.ts';

const learningRate = positive('Peak learning rate. A stage can override it.');
const epsilon = positive('Added to the denominator for numerical stability.').default(1e-7);
const betas = {
  beta1: fraction('Decay rate of the moving average of gradients.').default(0.9),
  beta2: fraction('Decay rate of the moving average of squared gradients.').default(0.999),
};

export const optimizerSchema = oneOf({
  sgd: z.strictObject({ learningRate }).describe('Stochastic gradient descent (SGD) without momentum.'),
  momentum: z
    .strictObject({
      learningRate,
      momentum: fraction('Momentum factor.').default(0.9),
      nesterov: z.boolean().default(false).describe('Nesterov momentum.'),
    })
    .describe('SGD with momentum.'),
  adam: z.strictObject({ learningRate, ...betas, epsilon }).describe('Adam.'),
  adamw: z
    .strictObject({
      learningRate,
      ...betas,
      epsilon,
      weightDecay: notNegative('Decoupled weight decay, applied to weight matrices and convolution kernels.').default(
        0.01,
      ),
    })
    .describe('AdamW: Adam with decoupled weight decay.'),
  rmsprop: z
    .strictObject({
      learningRate,
      rho: fraction('Decay rate of the moving average of squared gradients.').default(0.9),
      epsilon,
      momentum: fraction('Momentum factor.').default(0),
    })
    .describe('RMSprop.'),
}).describe('The optimizer: exactly one key.');

/** The losses of all tasks. A cross-field check restricts them to the job's task. */
export const lossSchema = oneOf(
  Object.assign({}, ...taskNames.map((task) => objectiveOf(task).losses)) as Readonly<Record<string, z.ZodType>>,
).describe(
  'The loss function for training and evaluation: exactly one key. The default depends on the task; ' +
    'for classification it is crossEntropy.',
);

const mixing = (alpha: number, meaning: string) =>
  z
    .strictObject({
      alpha: positive('The mixing ratio is sampled from Beta(alpha, alpha), once per shard and step.').default(alpha),
      at: z
        .enum(['pixels', 'boundary'])
        .default('pixels')
        .describe(
          "Where samples are mixed. boundary mixes the frozen prefix's cached features. pixels mixes the inputs, so " +
            'the frozen prefix runs in every step.',
        ),
    })
    .describe(meaning);

/** The preset of a job without a schedule. */
export const defaultPreset = 'linear-probe';
/** Default maximum epochs of a stage. Early stopping ends it when the loss stops improving. */
export const defaultEpochs = 100;

export const scheduleSchema = z
  .strictObject({
    preset: z
      .enum(['linear-probe', 'last-blocks', 'lp-ft', 'lp-lora', 'ulmfit', 'fastai', 'full', 'auto'])
      .optional()
      .describe(
        'A predefined schedule; `thaw plan` shows its stages. linear-probe: only the head. last-blocks: the head, ' +
          'then the last block, then the last two, each as long as it improves. lp-ft: the head, then all layers. ' +
          'In an image or text classifier with 2,000 or more training samples, both unfreeze once, for 3 to 5 ' +
          'epochs with cosine decay, and last-blocks trains the last third of the blocks. ' +
          'lp-lora: the head without augmentation, then LoRA with fresh augmentation, which is rolled back unless ' +
          'it improves the validation metric. ' +
          'ulmfit: gradual unfreezing of one more block per stage, starting at the output. full: full fine-tuning ' +
          "of all layers. fastai: like fastai's fine_tune, one epoch for the head, then all layers at half the " +
          'learning rate, decaying to 1% at the input, both with oneCycle. auto: the head, then up to three ' +
          'blocks, one at a time by relative gradient norm. In a language model, the last two blocks replace ' +
          'the head.',
      ),
    epochs: count(
      'Maximum epochs per stage of the preset or the default schedule. In a video job with lp-lora, it applies only to the LoRA stage, as does the learning rate of an optimizer other than SGD.',
    ).optional(),
    headSamples: count(
      'Video jobs with preset: lp-lora only: the maximum number of training clips of the head stage. The gain ' +
        'of the LoRA stage then includes that of the other clips. Default: all.',
    ).optional(),
    validationInterval: count(
      'Video jobs with preset: lp-lora only: the number of training clips between two validations within a LoRA epoch. ' +
        'A validation reads this many clips too, but at most 1,024. Default: 16,000, from 48,000 training clips on.',
    ).optional(),
    stages: z.array(stageSchema).min(1).max(64).optional().describe('The stages, in order.'),
  })
  .describe(
    'The unfreezing schedule: a preset or a list of stages. Default: train the new head and any adapters until the ' +
      'loss (action detection: mAP) stops improving; object detection and semantic segmentation complete a cosine ' +
      'schedule instead. A language model trains its adapters or last two blocks for up to 3 epochs, and a chat ' +
      'model for up to 10 if the dataset is small. Video classification and tagging use lp-lora from 1,000 ' +
      'training clips on.',
  );
export type Schedule = z.infer<typeof scheduleSchema>;
export type Preset = NonNullable<Schedule['preset']>;

/** A schedule's preset; undefined if it lists its stages. */
export function presetOf({ preset = defaultPreset, stages }: Schedule = {}): Schedule['preset'] {
  return stages ? undefined : preset;
}

export const trainSchema = z
  .strictObject({
    seed: z
      .int()
      .min(0)
      .max(4294967295)
      .default(1)
      .describe(
        'Random seed for the whole job. Training is deterministic, so runs with the same seed are reproducible.',
      ),
    microBatch: z
      .int()
      .min(2)
      .max(4096)
      .optional()
      .describe(
        'Batch size per shard. The global batch size is data.shards x microBatch. Default: 16; as low as 2 for ' +
          'video transformers, depending on their patch count; 2 or 4 for dense prediction tasks such as ' +
          'detection; 4 for NER and question answering; 2 for language and chat models. Presets for classification, ' +
          'regression and NER lower it on small datasets, so that an epoch has 10 steps, or up to 100 before a stage ' +
          'with cosine decay. On a large dataset, a stage that trains only the head gets up to 32.',
      ),
    loss: lossSchema.optional(),
    optimizer: optimizerSchema
      .optional()
      .describe(
        'The optimizer: exactly one key. Default: adam. A preset then fits the learning rate of each stage to the ' +
          'model and dataset; a list of stages uses 1e-3 (1e-4 for V-JEPA 2).',
      ),
    localSteps: z
      .int()
      .min(1)
      .max(localStepsMax)
      .optional()
      .describe(
        'Optimizer steps that each shard takes on its own before the shards are averaged, as in local SGD. ' +
          '1 averages the gradients in every step. Larger values communicate less often, so that more GPUs train ' +
          'faster; `thaw plan --gpus 1` advises one. The weights depend on this value, unless there is only one shard. ' +
          'Default: 1, or up to 64 in the stages of a large dataset that train more than the head, except in the LoRA stage of a video job.',
      ),
    gradientClip: z
      .strictObject({ norm: positive('Maximum global gradient norm.') })
      .optional()
      .describe('Gradient clipping by global norm. Default: 1 in the LoRA stage of lp-lora, otherwise none.'),
    gradientPrecision: z
      .enum(['int32', 'int16'])
      .default('int32')
      .describe(
        'Fixed-point precision of the gradient all-reduce. int16 halves the network traffic. It rounds without ' +
          'bias, to about 0.1% of the largest gradient with 8 shards and 1% with 64. Local steps and the LoRA stage of a large video job ignore it.',
      ),
    l2: notNegative('L2 regularization of kernels: the λ in λ/2·‖w‖², equivalent to l2(λ/2) in Keras.').default(0),
    onNonFinite: z
      .enum(['fail', 'skipRare', 'skipStep'])
      .optional()
      .describe(
        "Whether a NaN or infinite gradient fails the job or skips the step. skipRare skips up to 1% of an epoch's " +
          'steps, and at least one, before it fails. Default: skipRare with lp-lora, otherwise fail.',
      ),
    classWeights: classWeightsSchema.optional(),
    mixup: mixing(
      0.2,
      'MixUp: blends each sample and its target with another from the same micro-batch. If cutmix is also set, ' +
        'each is used half of the time.',
    ).optional(),
    cutmix: mixing(
      1,
      'CutMix: pastes a rectangle from another sample of the micro-batch into each sample, and mixes the targets ' +
        'by area.',
    ).optional(),
    ema: z
      .strictObject({
        decay: z.number().min(0).lt(1).default(0.99).describe("EMA decay (Keras' ema_momentum)."),
      })
      .optional()
      .describe(
        'Exponential moving average (EMA) of the weights. The averaged weights are evaluated, selected as best and ' +
          'exported, and the next stage starts from them.',
      ),
    schedule: scheduleSchema.optional(),
  })
  .describe('Training hyperparameters: batch size, loss, optimizer, regularization and schedule.');
