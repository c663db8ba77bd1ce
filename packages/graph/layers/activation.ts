// Activation functions, both as an option of other layers and as standalone layers. ReLU and ReLU6 have custom
// gradients, because the tfjs gradients cast booleans and are slow.

import type * as tf from '@tensorflow/tfjs-core';
import { requireLastAxis } from './last-axis.ts';
import {
  type ActivationName,
  activationOf,
  badConfig,
  booleanOf,
  type ConfiguredLayer,
  numberOf,
} from './layer-config.ts';
import { first, type LayerKind, type Ops, type Settings, sameAsInput, type WeightOfKind } from './layer-kind.ts';

export function biasOf(layer: ConfiguredLayer, length: number): readonly WeightOfKind[] {
  return booleanOf(layer, 'use_bias', true) ? [{ name: 'bias', shape: [length], role: 'bias' }] : [];
}

export const activationAndBias = (layer: ConfiguredLayer): Settings => ({
  activation: activationOf(layer),
  use_bias: booleanOf(layer, 'use_bias', true),
});

/** ReLU6: y = min(max(x, 0), 6), with dx = dy where 0 < y < 6. */
const relu6 = (ops: Ops, given: tf.Tensor): tf.Tensor =>
  ops.customGrad((x, save) => {
    const y = ops.relu6(x as tf.Tensor);
    (save as tf.GradSaveFunc)([y]);
    return {
      value: y,
      gradFunc: (dy: tf.Tensor, saved: tf.Tensor[]) => {
        const output = saved[0] as tf.Tensor;
        return ops.mul(dy, ops.sign(ops.mul(output, ops.sub(6, output))));
      },
    };
  })(given);

/** ReLU: y = max(x, 0), with dx = dy where y > 0. */
const relu = (ops: Ops, given: tf.Tensor): tf.Tensor =>
  ops.customGrad((x, save) => {
    const y = ops.relu(x as tf.Tensor);
    (save as tf.GradSaveFunc)([y]);
    return { value: y, gradFunc: (dy: tf.Tensor, saved: tf.Tensor[]) => ops.mul(dy, ops.sign(saved[0] as tf.Tensor)) };
  })(given);

const gelu = (ops: Ops, x: tf.Tensor): tf.Tensor =>
  ops.mul(x, ops.mul(0.5, ops.add(1, ops.erf(ops.mul(x, Math.SQRT1_2)))));

/**
 * GPT-2's tanh approximation of GELU, 0.5 x (1 + tanh(sqrt(2 / pi) (x + 0.044715 x^3))), with a closed-form gradient.
 */
const geluTanh = (ops: Ops, given: tf.Tensor): tf.Tensor =>
  ops.customGrad((x, save) => {
    const a = Math.sqrt(2 / Math.PI);
    const b = a * 0.044715;
    const input = x as tf.Tensor;
    const t = ops.tanh(ops.mul(input, ops.add(ops.mul(ops.square(input), b), a)));
    (save as tf.GradSaveFunc)([input, t]);
    return {
      value: ops.mul(ops.mul(input, 0.5), ops.add(t, 1)),
      gradFunc: (dy: tf.Tensor, saved: tf.Tensor[]) => {
        const [x, t] = saved as [tf.Tensor, tf.Tensor];
        const inner = ops.add(ops.mul(ops.square(x), 3 * b), a);
        const slope = ops.mul(ops.mul(x, ops.sub(1, ops.square(t))), inner);
        return ops.mul(dy, ops.mul(ops.add(ops.add(t, 1), slope), 0.5));
      },
    };
  })(given);

/**
 * Six times the hard sigmoid of PyTorch and Keras 3, which rises between -3 and 3 (Howard et al., 2019). The code
 * subtracts -3 because an addition matches a TensorFlow fusion pattern that fails and disables fusion for the whole
 * graph.
 */
const ramp = (ops: Ops, x: tf.Tensor): tf.Tensor => relu6(ops, ops.sub(x, -3));

/** Mish (Misra, 2019): x tanh(log(1 + e^x)), written with s = sigmoid(-x) so that nothing overflows. */
function mish(ops: Ops, x: tf.Tensor): tf.Tensor {
  const square = ops.square(ops.sigmoid(ops.neg(x)));
  return ops.mul(x, ops.div(ops.sub(1, square), ops.add(square, 1)));
}

export function activate(ops: Ops, x: tf.Tensor, name: ActivationName): tf.Tensor {
  switch (name) {
    case 'linear':
      return x;
    case 'relu':
      return relu(ops, x);
    case 'relu6':
      return relu6(ops, x);
    case 'sigmoid':
      return ops.sigmoid(x);
    case 'tanh':
      return ops.tanh(x);
    case 'softmax':
      return ops.softmax(x);
    case 'elu':
      return ops.elu(x);
    case 'gelu':
      return gelu(ops, x);
    case 'gelu_tanh':
      return geluTanh(ops, x);
    case 'silu':
    case 'swish':
      return ops.mul(x, ops.sigmoid(x));
    case 'hard_sigmoid':
      return ops.clipByValue(ops.add(ops.mul(x, 0.2), 0.5), 0, 1);
    case 'hard_sigmoid6':
      return ops.mul(ramp(ops, x), 1 / 6);
    case 'hard_swish':
      return ops.mul(ops.mul(x, 1 / 6), ramp(ops, x));
    case 'mish':
      return mish(ops, x);
    case 'quick_gelu':
      return ops.mul(x, ops.sigmoid(ops.mul(x, 1.702)));
  }
}

/** Logit soft-capping to the range (-`cap`, `cap`), if the layer sets `cap` (Gemma Team, 2024). */
export function softCap(ops: Ops, layer: ConfiguredLayer, x: tf.Tensor): tf.Tensor {
  const cap = numberOf(layer, 'cap', 0);
  return cap === 0 ? x : ops.mul(ops.tanh(ops.mul(x, 1 / cap)), cap);
}

function requireNonNegative(layer: ConfiguredLayer, ...keys: readonly string[]): void {
  for (const key of keys) if (numberOf(layer, key, 0) < 0) throw badConfig(layer, key, 'a non-negative number');
}

export const activationLayer: LayerKind = {
  outputShape: sameAsInput(activationOf),
  run: (ops, call) => activate(ops, first(call), activationOf(call.layer)),
  keras: (layer) => ({ activation: activationOf(layer) }),
};

export const softmax: LayerKind = {
  outputShape: sameAsInput(requireLastAxis),
  run: (ops, call) => ops.softmax(first(call)),
  keras: () => ({ axis: -1 }),
};

const slopeOf = (layer: ConfiguredLayer): number => numberOf(layer, 'alpha', numberOf(layer, 'negative_slope', 0.3));

export const leakyRelu: LayerKind = {
  outputShape: sameAsInput((layer) => requireNonNegative(layer, 'alpha', 'negative_slope')),
  run: (ops, call) => ops.leakyRelu(first(call), slopeOf(call.layer)),
  keras: (layer) => ({ alpha: slopeOf(layer) }),
};

/** A ReLU layer with an optional maximum, threshold and negative slope. All three must be non-negative. */
export const reluLayer: LayerKind = {
  outputShape: sameAsInput((layer) => requireNonNegative(layer, 'max_value', 'negative_slope', 'threshold')),
  run(ops, call) {
    const x = first(call);
    const { layer } = call;
    const max = typeof layer.config.max_value === 'number' ? layer.config.max_value : null;
    const [slope, threshold] = [numberOf(layer, 'negative_slope', 0), numberOf(layer, 'threshold', 0)];
    if (slope === 0 && threshold === 0) {
      if (max === 6) return relu6(ops, x);
      return max === null ? relu(ops, x) : ops.minimum(relu(ops, x), max);
    }
    // A step, unlike a comparison, has a gradient in tfjs: zero.
    const above = threshold === 0 ? relu(ops, x) : ops.mul(x, ops.step(ops.sub(x, threshold)));
    const limited = max === null ? above : ops.minimum(above, max);
    return slope === 0 ? limited : ops.sub(limited, ops.mul(slope, relu(ops, ops.sub(threshold, x))));
  },
  keras: (layer) => ({
    max_value: layer.config.max_value ?? null,
    negative_slope: numberOf(layer, 'negative_slope', 0),
    threshold: numberOf(layer, 'threshold', 0),
  }),
};
