// Computes layers of the form y = x * kernel + bias, folding a following frozen batch normalization into the kernel and
// bias. Folding uses tensor operations, so gradients still reach kernel, bias, gamma and beta, at a cost proportional
// to the kernel size.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { booleanOf } from '@thaw/graph/layers/layer-config.ts';
import type { AffineKind, AffineOperands, WeightValues } from '@thaw/graph/layers/layer-kind.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import { scaleAndShift } from '@thaw/graph/layers/normalization.ts';

/** Value of a weight by its name. */
export type Values = (name: string) => tf.Tensor;

export interface Affine {
  readonly kernel: tf.Tensor;
  readonly bias: tf.Tensor | null;
}

export function isAffine(layer: Layer): boolean {
  return kindOf(layer).affine !== undefined;
}

function affineKind(layer: Layer): AffineKind {
  const { affine } = kindOf(layer);
  invariant(affine !== undefined, `${layer.path} has no kernel`);
  return affine;
}

export function weightsOf({ path }: Layer, value: Values): WeightValues {
  return (name) => value(`${path}/${name}`);
}

/** Kernel and bias of a layer, with `normalization` folded in. */
export function affineOf(layer: Layer, normalization: Layer | null, value: Values): Affine {
  const kind = affineKind(layer);
  const weight = weightsOf(layer, value);
  const kernel = weight(kind.kernel);
  const bias = booleanOf(layer, 'use_bias', true) ? weight('bias') : null;
  if (!normalization) return { kernel, bias };
  const { scale, shift } = scaleAndShift(tf, normalization, weightsOf(normalization, value));
  return {
    kernel: tf.mul(kernel, kind.perOutput?.(tf, scale, kernel) ?? scale),
    bias: bias ? tf.add(tf.mul(bias, scale), shift) : shift,
  };
}

export function applyAffine(
  layer: Layer,
  x: tf.Tensor,
  { kernel, bias }: Affine,
  how: Pick<AffineOperands, 'isTaped' | 'isCompiled'>,
): tf.Tensor {
  const product = affineKind(layer).multiply(tf, { layer, x, kernel, ...how });
  return bias ? tf.add(product, bias) : product;
}
