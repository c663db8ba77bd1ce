// The default convolutional head for dense prediction tasks.

import type { HeadChoice } from '../schema/head-layer.ts';

/** Layers that keep height and width. */
export const spatialHeadLayers = ['convolution', 'dropout', 'batchNormalization', 'activation'];

const convolution = (size: number): HeadChoice => ({ convolution: { filters: 128, size, activation: 'relu' } });

/** A 1x1 convolution that reduces the channels, then two 3x3 convolutions for spatial context. */
export const threeConvolutions: readonly HeadChoice[] = [convolution(1), convolution(3), convolution(3)];

/** The same convolutions with batch normalization, which converge in far fewer steps on features of any scale. */
export const normalizedConvolutions: readonly HeadChoice[] = [1, 3, 3].flatMap((size): HeadChoice[] => [
  { convolution: { filters: 128, size, activation: 'linear' } },
  { batchNormalization: { momentum: 0.9, epsilon: 1e-5 } },
  { activation: { function: 'relu' } },
]);
