// Rotary position embedding (RoPE; Su et al., 2021). Each head is rotated by angles proportional to the token position,
// so the dot product of a query and a key depends on their distance. Dimensions i and i + half form a pair.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ConfiguredLayer, countOf, numberOf } from './layer-config.ts';
import { first, type LayerKind, type Ops, onlyInput } from './layer-kind.ts';
import { requireLength } from './tokens.ts';

/** RoPE parameters. */
export interface RopeConfig {
  /** RoPE theta: pair i of n rotates by base^(-i/n) per position. */
  readonly base: number;
  /** RoPE scaling for longer contexts: linear, or of low frequencies only as in Llama 3.1. */
  readonly scaling?: RotaryScaling;
}

export type RotaryScaling =
  | { readonly kind: 'linear'; readonly factor: number }
  | {
      readonly kind: 'llama3';
      readonly factor: number;
      /** transformers' `low_freq_factor`. */
      readonly low: number;
      /** transformers' `high_freq_factor`. */
      readonly high: number;
      /** transformers' `original_max_position_embeddings`: the context length before scaling. */
      readonly places: number;
    };

/** Cosine and sine tables, each [positions, head dimension / 2], optionally with a leading batch axis. */
export interface AngleTables {
  readonly cosines: tf.Tensor;
  readonly sines: tf.Tensor;
}

/** The RoPE layer. The config is a RopeConfig plus `heads` and `places`, the maximum sequence length. */
export const rotary: LayerKind = {
  isCustom: true,
  outputShape(layer, inputs) {
    const input = onlyInput(layer, inputs);
    const [positions = 0, width = 0] = input;
    const maxLength = countOf(layer, 'places');
    if (input.length !== 2 || width % (2 * countOf(layer, 'heads')) !== 0)
      throw new ThawError(
        'ModelInvalid',
        `${layer.path}: found an input of shape [${input}]; expected [positions, width] with an even head dimension`,
      );
    requireLength(layer, positions, maxLength);
    return input;
  },
  run(ops, call) {
    const x = first(call) as tf.Tensor3D;
    return applyRope(ops, x, {
      heads: countOf(call.layer, 'heads'),
      ...anglesAt(ops, call.layer, { count: x.shape[1], width: x.shape[2] }),
    });
  },
  keras: ({ config }) => config,
};

export interface PositionRange {
  /** The position of the first token. */
  readonly before?: number;
  readonly count: number;
  /** Width of all heads together. */
  readonly width: number;
}

/** Returns the cosine and sine tables for a range of positions. */
export function anglesAt(ops: Ops, layer: ConfiguredLayer, { before = 0, count, width }: PositionRange): AngleTables {
  const half = width / countOf(layer, 'heads') / 2;
  const frequencies = inverseFrequencies(ropeConfigOf(layer), half);
  const angles = Float32Array.from(
    { length: count * half },
    (_, i) => (before + Math.floor(i / half)) * (frequencies[i % half] as number),
  );
  const table = (trigFunction: (angle: number) => number): tf.Tensor =>
    ops.tensor2d(angles.map(trigFunction), [count, half]);
  return { cosines: table(Math.cos), sines: table(Math.sin) };
}

export function ropeConfigOf(layer: ConfiguredLayer): RopeConfig {
  return { ...(layer.config as unknown as RopeConfig), base: numberOf(layer, 'base') };
}

/** Returns the inverse frequencies (each pair's angle per position), rounded to float32 as in PyTorch. */
export function inverseFrequencies({ base, scaling }: RopeConfig, half: number): number[] {
  const frequencies = Array.from({ length: half }, (_, i) =>
    Math.fround(1 / Math.fround(base ** Math.fround(i / half))),
  );
  if (!scaling) return frequencies;
  const { factor } = scaling;
  if (scaling.kind === 'linear') return frequencies.map((frequency) => Math.fround(frequency / factor));
  const { low, high, places: positions } = scaling;
  return frequencies.map((frequency) => {
    const turns = (positions * frequency) / (2 * Math.PI);
    // High frequencies are unchanged, low frequencies are divided by the factor, and the rest are interpolated.
    const smooth = Math.min(Math.max((turns - low) / (high - low), 0), 1);
    return Math.fround((1 - smooth) * (frequency / factor) + smooth * frequency);
  });
}

/** Applies RoPE to all heads of [samples, positions, width]. The gradient is the inverse rotation. */
export function applyRope(
  ops: Ops,
  given: tf.Tensor,
  { heads, cosines, sines }: AngleTables & { readonly heads: number },
): tf.Tensor {
  const [samples = 0, positions = 0, width = 0] = given.shape;
  const half = width / heads / 2;
  const rotate = (x: tf.Tensor, [c, s]: readonly tf.Tensor[], isInverse: boolean): tf.Tensor => {
    const perHead = ops.reshape(x, [samples, positions, heads, 2 * half]);
    const part = (start: number): tf.Tensor => ops.slice(perHead, [0, 0, 0, start], [samples, positions, heads, half]);
    const [a, b] = [part(0), part(half)];
    const multiply = (one: tf.Tensor, angles: tf.Tensor | undefined): tf.Tensor => ops.mul(one, angles as tf.Tensor);
    const [ac, as, bc, bs] = [multiply(a, c), multiply(a, s), multiply(b, c), multiply(b, s)];
    const parts = isInverse ? [ops.add(ac, bs), ops.sub(bc, as)] : [ops.sub(ac, bs), ops.add(bc, as)];
    return ops.reshape(ops.concat(parts, 3), [samples, positions, width]);
  };
  return ops.customGrad((x, save) => {
    const angles = [cosines, sines].map((table) =>
      ops.reshape(table, [table.rank > 2 ? samples : 1, positions, 1, half]),
    );
    // The backward pass can read only saved tensors: the forward pass disposes of the others.
    (save as tf.GradSaveFunc)(angles);
    const value = rotate(x as tf.Tensor, angles, false);
    return { value, gradFunc: (dy: tf.Tensor, saved: tf.Tensor[]) => rotate(dy, saved, true) };
  })(given);
}
