// Dropout. The caller samples the mask, which depends only on the job and the sample.

import { badConfig, type ConfiguredLayer, numberOf } from './layer-config.ts';
import { first, type LayerKind, type Shape, sameAsInput } from './layer-kind.ts';

export const dropout: LayerKind = {
  outputShape: sameAsInput((layer, input) => {
    const rate = numberOf(layer, 'rate');
    if (rate < 0 || rate >= 1) throw badConfig(layer, 'rate', 'a number in [0, 1)');
    noiseShapeOf(layer, input);
  }),
  random: true,
  run(ops, call) {
    const { layer, mask } = call;
    const x = first(call);
    if (!mask) return x;
    return ops.mul(x, mask(layer, [x.shape[0] as number, ...noiseShapeOf(layer, x.shape.slice(1))]));
  },
  keras: ({ config }) => ({ rate: config.rate, noise_shape: config.noise_shape ?? null, seed: null }),
};

/** Returns the mask shape for one sample. The mask is broadcast along axes of size 1. */
function noiseShapeOf(layer: ConfiguredLayer, input: Shape): Shape {
  const noise = layer.config.noise_shape ?? null;
  if (noise === null) return input;
  const [batch, ...sizes] = Array.isArray(noise) ? (noise as unknown[]) : [];
  const shape = input.map((size, axis) => (sizes[axis] === null ? size : sizes[axis]));
  const fits = sizes.length === input.length && shape.every((size, axis) => size === 1 || size === input[axis]);
  if (fits && batch === null) return shape as number[];
  throw badConfig(layer, 'noise_shape', `null, or [null, …] with 1 or the size for each of [${input}]`);
}
