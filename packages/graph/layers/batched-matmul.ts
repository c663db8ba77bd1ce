// Batched matmul of two inputs, as between queries and keys in attention: [count, rows, inner] x [count, inner,
// columns]. With `transposed`, the second input is [count, columns, inner].

import type * as tf from '@tensorflow/tfjs-core';
import { booleanOf } from './layer-config.ts';
import { type LayerKind, twoInputs } from './layer-kind.ts';
import { incompatibleInputs } from './merging.ts';

export const batchedMatmul: LayerKind = {
  outputShape(layer, inputs) {
    const [left, right] = twoInputs(layer, inputs);
    const [count = 0, rows = 0, inner = 0] = left;
    const [shared, columns = 0] = booleanOf(layer, 'transposed', false) ? right.slice(1).reverse() : right.slice(1);
    if (left.length === 3 && right.length === 3 && right[0] === count && shared === inner)
      return [count, rows, columns];
    throw incompatibleInputs(layer, inputs, 'the same number of matrices, with matching inner dimensions');
  },
  run(ops, { layer, inputs }) {
    const [left, right] = inputs.map((x) => ops.reshape(x, [-1, ...x.shape.slice(2)])) as [tf.Tensor, tf.Tensor];
    const product = ops.matMul(left, right, false, booleanOf(layer, 'transposed', false));
    return ops.reshape(product, [-1, ...layer.outputShape]);
  },
  keras: (layer) => ({ transposed: booleanOf(layer, 'transposed', false) }),
  isCustom: true,
  countsAxes: true,
};
