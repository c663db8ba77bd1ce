// Layers with a tensor that all samples share, such as a class token, position embeddings or a mask. The `table` option
// is the tensor's shape, and `learns` marks it as trainable.

import type * as tf from '@tensorflow/tfjs-core';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { booleanOf, type ConfiguredLayer, choiceOf, shapeOf } from './layer-config.ts';
import { first, type LayerKind, onlyInput, twoInputs, type WeightOfKind } from './layer-kind.ts';
import { broadcastShape } from './merging.ts';

const hasTable = ({ config }: ConfiguredLayer): boolean => config.table !== undefined;

/** A non-trainable table gets the role of a moving statistic, which no stage can select. */
function tableOf(layer: ConfiguredLayer): readonly WeightOfKind[] {
  const role = booleanOf(layer, 'learns', false) ? 'beta' : 'movingMean';
  return [{ name: 'table', shape: shapeOf(layer, 'table'), role }];
}

/** Broadcasts the table over the batch. The input supplies only the batch size. */
export const table: LayerKind = {
  outputShape(layer, inputs) {
    onlyInput(layer, inputs);
    return shapeOf(layer, 'table');
  },
  weights: tableOf,
  run(ops, call) {
    const { outputShape } = call.layer;
    const [samples = 0, ...sizes] = first(call).shape;
    const perSample = ops.slice(ops.reshape(first(call), [samples, elementsOf(sizes)]), [0, 0], [samples, 1]);
    const rows = ops.add(ops.mul(perSample, 0), ops.reshape(call.weight('table'), [elementsOf(outputShape)]));
    return ops.reshape(rows, [samples, ...outputShape]);
  },
  keras: ({ config }) => ({ table: config.table, learns: config.learns }),
  isCustom: true,
  countsAxes: true,
};

const operations = ['add', 'sub', 'mul', 'div', 'maximum', 'minimum'] as const;
export type ArithmeticOperation = (typeof operations)[number];

/**
 * Applies an elementwise `operation` to two inputs, or to one input and the table, with broadcasting. `reversed` swaps
 * the operands.
 */
export const arithmetic: LayerKind = {
  outputShape(layer, inputs) {
    choiceOf(layer, 'operation', operations);
    const operands = hasTable(layer) ? [onlyInput(layer, inputs), shapeOf(layer, 'table')] : twoInputs(layer, inputs);
    return broadcastShape(layer, operands);
  },
  weights: (layer) => (hasTable(layer) ? tableOf(layer) : []),
  run(ops, call) {
    const { layer, inputs, weight } = call;
    const [x, other] = [first(call), hasTable(layer) ? weight('table') : (inputs[1] as tf.Tensor)];
    const operation = choiceOf(layer, 'operation', operations);
    const [a, b] = booleanOf(layer, 'reversed', false) ? [other, x] : [x, other];
    if (operation !== 'maximum' && operation !== 'minimum') return ops[operation](a, b);
    // The tfjs gradients of maximum and minimum do not support broadcasting.
    return ops[operation](ops.add(a, ops.mul(b, 0)), ops.add(b, ops.mul(a, 0)));
  },
  keras: ({ config: { operation, table, learns, reversed } }) => ({ operation, table, learns, reversed }),
  isCustom: true,
  countsAxes: true,
};
