// Layers with a table of numbers that is the same for all samples, such as a class token, learned places or a mask. The
// setting `table` is its shape, and `learns` says whether a stage may train it.

import type * as tf from '@tensorflow/tfjs-core';
import { elementsOf } from '../model/weights/parameters.ts';
import { booleanOf, type ConfiguredLayer, choiceOf, shapeOf } from './layer-config.ts';
import { first, type LayerKind, onlyInput, twoInputs, type WeightOfKind } from './layer-kind.ts';
import { stretchedShape } from './merging.ts';

const hasTable = ({ config }: ConfiguredLayer): boolean => config.table !== undefined;

/** A table that does not learn has the role of a statistic, which no stage selects. */
function tableOf(layer: ConfiguredLayer): readonly WeightOfKind[] {
  const role = booleanOf(layer, 'learns', false) ? 'beta' : 'movingMean';
  return [{ name: 'table', shape: shapeOf(layer, 'table'), role }];
}

/** Gives its table to each sample. It reads its input only for the number of samples. */
export const table: LayerKind = {
  outputShape(layer, inputs) {
    onlyInput(layer, inputs);
    return shapeOf(layer, 'table');
  },
  weights: tableOf,
  run(ops, call) {
    const { outputShape } = call.layer;
    const [samples = 0, ...sizes] = first(call).shape;
    const ofEach = ops.slice(ops.reshape(first(call), [samples, elementsOf(sizes)]), [0, 0], [samples, 1]);
    const rows = ops.add(ops.mul(ofEach, 0), ops.reshape(call.weight('table'), [elementsOf(outputShape)]));
    return ops.reshape(rows, [samples, ...outputShape]);
  },
  keras: ({ config }) => ({ table: config.table, learns: config.learns }),
  isOwn: true,
  countsAxes: true,
};

const operations = ['add', 'sub', 'mul', 'div', 'maximum', 'minimum'] as const;
export type ArithmeticOperation = (typeof operations)[number];

/**
 * Computes an `operation` of two inputs, or of one and the table, number by number. A size of 1 is stretched. With
 * `reversed` the second operand comes first.
 */
export const arithmetic: LayerKind = {
  outputShape(layer, inputs) {
    choiceOf(layer, 'operation', operations);
    const operands = hasTable(layer) ? [onlyInput(layer, inputs), shapeOf(layer, 'table')] : twoInputs(layer, inputs);
    return stretchedShape(layer, operands);
  },
  weights: (layer) => (hasTable(layer) ? tableOf(layer) : []),
  run(ops, call) {
    const { layer, inputs, weight } = call;
    const [x, other] = [first(call), hasTable(layer) ? weight('table') : (inputs[1] as tf.Tensor)];
    const operation = choiceOf(layer, 'operation', operations);
    const [a, b] = booleanOf(layer, 'reversed', false) ? [other, x] : [x, other];
    if (operation !== 'maximum' && operation !== 'minimum') return ops[operation](a, b);
    // tfjs has the gradients of these two for equal shapes only.
    return ops[operation](ops.add(a, ops.mul(b, 0)), ops.add(b, ops.mul(a, 0)));
  },
  keras: ({ config: { operation, table, learns, reversed } }) => ({ operation, table, learns, reversed }),
  isOwn: true,
  countsAxes: true,
};
