// Sliding-window arithmetic for images and clips, shared by convolution and pooling.

import {
  badConfig,
  type ConfiguredLayer,
  layerError,
  paddingOf,
  repeatsFrames,
  sizesOf,
  slidingLength,
} from './layer-config.ts';
import { type Shape, spatialInput } from './layer-kind.ts';

/** The size of the output along each axis of the window. */
export function slidingOutputShape(
  layer: ConfiguredLayer,
  inputs: readonly Shape[],
  windowKey: string,
): readonly number[] {
  const { sizes } = spatialInput(layer, inputs);
  const window = sizesOf(layer, windowKey, windowKey === 'pool_size' ? 2 : undefined);
  const strides = sizesOf(layer, 'strides', windowKey === 'pool_size' ? window : 1);
  const dilation = sizesOf(layer, 'dilation_rate', 1);
  const padding = paddingOf(layer);
  if (Math.max(...strides) > 1 && Math.max(...dilation) > 1) {
    throw badConfig(layer, 'dilation_rate', `1 with strides ${strides.join(' x ')}`);
  }
  const output = sizes.map((size, axis) => {
    const extent = ((window[axis] as number) - 1) * (dilation[axis] as number) + 1;
    const isPadded = axis === 0 && repeatsFrames(layer);
    return slidingLength(size, extent, { stride: strides[axis] as number, padding: isPadded ? 'same' : padding });
  });
  if (output.every((size) => size > 0)) return output;
  throw layerError(layer, `the input [${inputs[0]}] is smaller than its window; use a larger model.input.size`);
}

/** How a window slides along one axis. */
export interface Sliding {
  /** How many positions are added before and after the input, as TensorFlow's `same` does it. */
  readonly pad: readonly [number, number];
  /** For each output position, the number of window positions that are inside the input. */
  readonly inside: readonly number[];
}

/** Computes `same` padding. `window` is the effective window size, including dilation. */
export function sameSliding(size: number, window: number, stride: number): Sliding {
  const outputs = Math.ceil(size / stride);
  const padding = Math.max(0, (outputs - 1) * stride + window - size);
  const before = Math.floor(padding / 2);
  const inside = Array.from({ length: outputs }, (_, i) => {
    const start = i * stride - before;
    return Math.min(size, start + window) - Math.max(0, start);
  });
  return { pad: [before, padding - before], inside };
}

/** Returns the replicate padding before and after a clip that centers the first window on the first frame. */
export function edgePadding(window: number): readonly [number, number] {
  const before = Math.floor((window - 1) / 2);
  return [before, window - 1 - before];
}
