// Normalizes bytes to floats: value = (byte * scale - mean) / std per channel. A 256-entry lookup table gives every
// engine the same float32 values.

import type { ToInput } from '../modality.ts';
import type { ImageSettings, PixelNormalization } from './settings.ts';

/** Builds the model's input from samples of [height, width, 3] RGB bytes. */
export function imageInput(settings: ImageSettings): ToInput {
  const { height, width } = settings;
  const floatsOf = pixelNormalizer(settings);
  return (ops, rows) => ops.tensor4d(floatsOf(rows), [rows.length / (height * width * 3), height, width, 3]);
}

/** Returns a function that converts interleaved RGB bytes to normalized floats in the model's channel order. */
export function pixelNormalizer({
  channelOrder,
  scale,
  mean,
  std,
}: PixelNormalization): (pixels: Uint8Array) => Float32Array {
  const tables = [0, 1, 2].map((channel) =>
    Float32Array.from({ length: 256 }, (_, byte) => (byte * scale - (mean[channel] ?? 0)) / (std[channel] ?? 1)),
  );
  const source = channelOrder === 'rgb' ? [0, 1, 2] : [2, 1, 0];
  return (pixels) => {
    const floats = new Float32Array(pixels.length);
    for (const [channel, from] of source.entries()) {
      const table = tables[channel] as Float32Array;
      for (let i = 0; i < pixels.length; i += 3) floats[i + channel] = table[pixels[i + from] as number] as number;
    }
    return floats;
  };
}
