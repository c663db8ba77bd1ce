// One item of spec.model.head.

import { z } from 'zod';
import { count, emptyObject, fraction, oneOf, positive } from './fields.ts';

const activation = z
  .enum(['linear', 'relu', 'relu6', 'sigmoid', 'tanh', 'softmax', 'elu', 'gelu', 'silu'])
  .describe('Activation function.');

export const headLayerSchema = oneOf({
  globalAveragePooling: emptyObject('Mean over height and width.'),
  globalMaxPooling: emptyObject('Maximum over height and width.'),
  attentivePooling: z
    .strictObject({
      heads: count('Number of attention heads. Must divide the feature dimension.').default(16),
    })
    .describe('Attention pooling: a weighted mean over all positions, with learned attention weights per head.'),
  flatten: emptyObject('Flattens the features into one vector.'),
  dense: z
    .strictObject({
      units: count('Number of output units. The whole head is limited to 500 million parameters.'),
      activation: activation.default('linear'),
      useBias: z.boolean().default(true).describe('Whether a bias is added.'),
    })
    .describe('A fully connected (linear) layer.'),
  convolution: z
    .strictObject({
      filters: count('Number of output channels.'),
      size: z.int().min(1).max(15).default(3).describe('Kernel height and width.'),
      activation: activation.default('relu'),
    })
    .describe('A convolution with "same" padding, for dense prediction tasks such as detection and segmentation.'),
  featurePyramid: z
    .strictObject({ filters: count('Number of channels at every level.').default(32) })
    .describe(
      "A feature pyramid network (FPN) for semantic segmentation: merges the backbone's feature maps into one with " +
        'a stride of 4. It contains batch normalization, so train it with `batchNorm: train`.',
    ),
  dropout: z
    .strictObject({ rate: z.number().min(0).lt(1).describe('Dropout probability during training.') })
    .describe('Dropout.'),
  batchNormalization: z
    .strictObject({
      momentum: fraction('Momentum of the moving statistics.').default(0.99),
      epsilon: positive('Added to the variance for numerical stability.').default(1e-3),
    })
    .describe('Batch normalization.'),
  activation: z.strictObject({ function: activation }).describe('A standalone activation layer.'),
}).describe('One layer of the head: exactly one key.');

export type HeadChoice = z.infer<typeof headLayerSchema>;
