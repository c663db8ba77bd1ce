// Normalizes bytes to floats: value = (byte * scale - mean) / std per channel. A lookup table gives every engine the
// same float32 values.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { ToInput } from '../modality.ts';
import type { ImageSettings, PixelNormalization } from './settings.ts';

/** Builds the model's input from samples of [height, width, 3] RGB bytes. */
export function imageInput(settings: ImageSettings): ToInput {
  return pixelInput(settings, [settings.height, settings.width, 3]);
}

/** Builds the model's input from samples of RGB bytes with this shape. */
export function pixelInput(normalization: PixelNormalization, sampleShape: readonly number[]): ToInput {
  const floatsOf = pixelNormalizer(normalization);
  const sampleBytes = elementsOf(sampleShape);
  const toInput: ToInput = (ops, rows) => ops.tensor(floatsOf(rows), [rows.length / sampleBytes, ...sampleShape]);
  const pixels = { sampleShape, table: tableOf(normalization), isBgr: normalization.channelOrder !== 'rgb' };
  return Object.assign(toInput, { pixels });
}

/** Returns a function that converts interleaved RGB bytes to normalized floats in the model's channel order. */
export function pixelNormalizer(normalization: PixelNormalization): (pixels: Uint8Array) => Float32Array {
  const tables = tableOf(normalization);
  const source = normalization.channelOrder === 'rgb' ? [0, 1, 2] : [2, 1, 0];
  return (pixels) => {
    const floats = new Float32Array(pixels.length);
    for (const [channel, from] of source.entries()) {
      const table = tables.subarray(256 * channel);
      for (let i = 0; i < pixels.length; i += 3) floats[i + channel] = table[pixels[i + from] as number] as number;
    }
    return floats;
  };
}

function tableOf({ scale, mean, std }: PixelNormalization): Float32Array {
  return Float32Array.from({ length: 3 * 256 }, (_, index) => {
    const [channel, byte] = [Math.floor(index / 256), index % 256];
    return (byte * scale - (mean[channel] ?? 0)) / (std[channel] ?? 1);
  });
}
