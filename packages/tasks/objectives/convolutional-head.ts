// The default convolutional heads for dense prediction tasks.

import type { HeadChoice } from '@thaw/common/schema/head-layer.ts';

/** Layers that keep height and width. */
export const spatialHeadLayers = ['convolution', 'dropout', 'batchNormalization', 'activation'];

const convolution = (size: number): HeadChoice => ({ convolution: { filters: 128, size, activation: 'relu' } });

/** A 1x1 convolution that reduces the channels, then two 3x3 convolutions for spatial context. */
export const threeConvolutions: readonly HeadChoice[] = [convolution(1), convolution(3), convolution(3)];

const normalized = (filters: number, size: number): HeadChoice[] => [
  { convolution: { filters, size, activation: 'linear' } },
  { batchNormalization: { momentum: 0.9, epsilon: 1e-5 } },
  { activation: { function: 'relu' } },
];

/** The same convolutions with batch normalization, which converge in far fewer steps on features of any scale. */
export const normalizedConvolutions: readonly HeadChoice[] = [1, 3, 3].flatMap((size) => normalized(128, size));

/** A feature pyramid and a 3x3 convolution. Both are narrow, because they run at a stride of 4. */
export const pyramidDecoder: readonly HeadChoice[] = [{ featurePyramid: { filters: 32 } }, ...normalized(32, 3)];
