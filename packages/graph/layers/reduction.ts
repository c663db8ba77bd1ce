// Mean or max reduction that keeps the reduced axes with size 1. Axes are zero-based and exclude the batch axis.

import { choiceOf, indicesOf } from './layer-config.ts';
import { first, type LayerKind, onlyInput } from './layer-kind.ts';

const operations = ['mean', 'max'] as const;
export type ReducingOperation = (typeof operations)[number];

export const reduction: LayerKind = {
  outputShape(layer, inputs) {
    const input = onlyInput(layer, inputs);
    choiceOf(layer, 'operation', operations);
    const axes = indicesOf(layer, 'axes', input.length);
    return input.map((size, axis) => (axes.includes(axis) ? 1 : size));
  },
  run(ops, call) {
    const { layer } = call;
    const axes = indicesOf(layer, 'axes', layer.outputShape.length).map((axis) => axis + 1);
    const x = first(call);
    return choiceOf(layer, 'operation', operations) === 'mean' ? ops.mean(x, axes, true) : ops.max(x, axes, true);
  },
  keras: ({ config: { operation, axes } }) => ({ operation, axes }),
  isCustom: true,
  countsAxes: true,
};
