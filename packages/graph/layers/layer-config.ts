// Typed accessors for Keras layer configs. Errors include the layer's path and the invalid value.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Layer } from './layer.ts';

export type ConfiguredLayer = Pick<Layer, 'path' | 'kind' | 'config'>;
export type Pair = readonly [number, number];
export type Padding = 'same' | 'valid';

export function layerError({ path, kind }: ConfiguredLayer, problem: string, code: ErrorCode = 'ModelInvalid') {
  return new ThawError(code, `${path} (${kind}): ${problem}`);
}

export function badConfig(layer: ConfiguredLayer, key: string, expected: string): ThawError {
  const found = JSON.stringify(layer.config[key]) ?? 'nothing';
  return layerError(layer, `${key}: found ${found}; expected ${expected}`);
}

export function numberOf(layer: ConfiguredLayer, key: string, fallback?: number): number {
  const value = layer.config[key] ?? fallback;
  if (typeof value !== 'number' || !Number.isFinite(value)) throw badConfig(layer, key, 'a number');
  return value;
}

/** Reads a number, or one for each of `length` channels. */
export function numbersOf(layer: ConfiguredLayer, key: string, length: number, fallback?: number): number | number[] {
  const value = layer.config[key] ?? fallback;
  if (!Array.isArray(value)) return numberOf(layer, key, fallback);
  if (value.length === length && value.every((one) => Number.isFinite(one))) return value as number[];
  throw badConfig(layer, key, `a number, or a list of ${length} numbers`);
}

export function booleanOf(layer: ConfiguredLayer, key: string, fallback: boolean): boolean {
  const value = layer.config[key] ?? fallback;
  if (typeof value !== 'boolean') throw badConfig(layer, key, 'true or false');
  return value;
}

/** Returns the number of spatial axes: height and width, preceded by frames for 3D layers. */
export const axesOf = ({ kind }: Pick<Layer, 'kind'>): 2 | 3 => (kind.endsWith('3D') ? 3 : 2);

/** Reads one size per axis, or a single size for all axes. */
export function sizesOf(layer: ConfiguredLayer, key: string, fallback?: number | readonly number[]): readonly number[] {
  const value = layer.config[key] ?? fallback;
  const axes = axesOf(layer);
  const sizes = Array.isArray(value) ? (value as unknown[]) : Array<unknown>(axes).fill(value);
  if (sizes.length === axes && sizes.every(isCount)) return sizes;
  throw badConfig(layer, key, `a positive integer, or a list of ${axes === 2 ? 'two' : 'three'}`);
}

/** Reads a count, such as filters, units or a multiplier. */
export function countOf(layer: ConfiguredLayer, key: string, fallback?: number): number {
  const value = layer.config[key] ?? fallback;
  if (isCount(value)) return value;
  throw badConfig(layer, key, 'a positive integer');
}

export function shapeOf(layer: ConfiguredLayer, key: string): readonly number[] {
  const value = layer.config[key];
  if (Array.isArray(value) && value.length > 0 && value.every(isCount)) return value;
  throw badConfig(layer, key, 'a list of sizes');
}

/** Reads a list of zero-based indices below `length`. */
export function indicesOf(layer: ConfiguredLayer, key: string, length: number): readonly number[] {
  const value = layer.config[key];
  const isInside = (index: number): boolean => Number.isInteger(index) && index >= 0 && index < length;
  if (Array.isArray(value) && value.length > 0 && value.every(isInside)) return value;
  throw badConfig(layer, key, `a list of integers from 0 to ${length - 1}`);
}

export function choiceOf<T extends string>(layer: ConfiguredLayer, key: string, names: readonly T[], fallback?: T): T {
  const known = names.find((name) => name === (layer.config[key] ?? fallback));
  if (known) return known;
  throw badConfig(layer, key, `one of ${names.join(', ')}`);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 1;
}

export function paddingOf(layer: ConfiguredLayer): Padding {
  const value = layer.config.padding ?? 'valid';
  if (value === 'same' || value === 'valid') return value;
  throw badConfig(layer, 'padding', '"same" or "valid"');
}

/**
 * Returns whether a Conv3D has the Thaw-specific option `time_padding: edge`. It pads time like `same`, but replicates
 * the first and last frame, so a static clip gives the same output as its image. Without the option, `padding` also
 * applies to time.
 */
export function repeatsFrames(layer: ConfiguredLayer): boolean {
  const value = layer.config.time_padding ?? null;
  if (value === null || (value === 'edge' && layer.kind === 'Conv3D')) return value !== null;
  throw badConfig(layer, 'time_padding', '"edge" (Conv3D only) or no value');
}

/** Reads the padding or cropping on both sides of each axis: [[top, bottom], [left, right]]. */
export function sidesOf(layer: ConfiguredLayer, key: 'padding' | 'cropping'): readonly Pair[] {
  const value = layer.config[key] ?? 1;
  const axes = axesOf(layer);
  const sides = (Array.isArray(value) ? (value as unknown[]) : Array<unknown>(axes).fill(value)).map((side) =>
    Array.isArray(side) ? (side as unknown[]) : [side, side],
  );
  const isSize = (size: unknown): boolean => Number.isSafeInteger(size) && (size as number) >= 0;
  const isValid = sides.length === axes && sides.every((side) => side.length === 2 && side.every(isSize));
  if (isValid) return sides as unknown as readonly Pair[];
  const countWord = axes === 2 ? 'two' : 'three';
  throw badConfig(layer, key, `a number, ${countWord} numbers, or ${countWord} pairs`);
}

/** `hard_sigmoid` is Keras 2's clip(0.2 x + 0.5, 0, 1). `hard_sigmoid6` is relu6(x + 3) / 6, as in PyTorch. */
export const activations = [
  'linear',
  'relu',
  'relu6',
  'sigmoid',
  'tanh',
  'softmax',
  'elu',
  'gelu',
  'gelu_tanh',
  'silu',
  'swish',
  'hard_sigmoid',
  'hard_sigmoid6',
  'hard_swish',
  'mish',
  'quick_gelu',
] as const;
export type ActivationName = (typeof activations)[number];

export function activationOf(layer: ConfiguredLayer): ActivationName {
  return choiceOf(layer, 'activation', activations, 'linear');
}

/** Throws if a spatial layer is not channels-last, because it would silently compute a different model. */
export function requireChannelsLast(layer: ConfiguredLayer): void {
  const value = layer.config.data_format ?? 'channels_last';
  if (value !== 'channels_last') throw badConfig(layer, 'data_format', '"channels_last"');
}

/** Length of the output of a convolution or pooling along one axis, by TensorFlow's rule. */
export function slidingLength(input: number, window: number, options: { stride: number; padding: Padding }): number {
  const { stride, padding } = options;
  return padding === 'same' ? Math.ceil(input / stride) : Math.ceil((input - window + 1) / stride);
}

/** The number of independent sequences of equal length that each sample consists of, such as the segments of a video. */
export function sequencesOf(layer: ConfiguredLayer): number {
  return countOf(layer, 'sequences', 1);
}
