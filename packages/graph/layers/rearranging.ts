// Layers that reorder elements without changing their values: Permute and Roll.

import { badConfig, type ConfiguredLayer } from './layer-config.ts';
import { first, type LayerKind, onlyInput, type Shape, sameAsInput } from './layer-kind.ts';

/** Keras' Permute. `dims` lists the input axis for each output axis; the batch is axis 0. */
export const permute: LayerKind = {
  outputShape(layer, inputs) {
    const input = onlyInput(layer, inputs);
    return orderOf(layer, input).map((axis) => input[axis - 1] as number);
  },
  run: (ops, call) => ops.transpose(first(call), [0, ...orderOf(call.layer, call.layer.outputShape)]),
  keras: ({ config }) => ({ dims: config.dims }),
};

function orderOf(layer: ConfiguredLayer, { length }: Shape): readonly number[] {
  const { dims } = layer.config;
  const isOrder = (axes: unknown[]): boolean => axes.length === length && axes.every((_, i) => axes.includes(i + 1));
  if (Array.isArray(dims) && isOrder(dims)) return dims;
  throw badConfig(layer, 'dims', `the numbers from 1 to ${length}, in any order`);
}

/** Cyclically shifts a sample along its leading axes by `shift`, like torch.roll. */
export const roll: LayerKind = {
  isCustom: true,
  outputShape: sameAsInput(shiftsOf),
  run: (ops, call) =>
    shiftsOf(call.layer, call.layer.outputShape).reduce((x, shift, index) => {
      const axis = index + 1;
      const size = x.shape[axis] as number;
      const wrapped = ((shift % size) + size) % size;
      if (wrapped === 0) return x;
      const origin = x.shape.map(() => 0);
      const part = (from: number, length: number) => ops.slice(x, origin.with(axis, from), x.shape.with(axis, length));
      return ops.concat([part(size - wrapped, wrapped), part(0, size - wrapped)], axis);
    }, first(call)),
  keras: ({ config }) => ({ shift: config.shift }),
};

function shiftsOf(layer: ConfiguredLayer, { length }: Shape): readonly number[] {
  const { shift } = layer.config;
  if (Array.isArray(shift) && shift.length <= length && shift.every(Number.isSafeInteger)) return shift;
  throw badConfig(layer, 'shift', `at most ${length} integers`);
}
