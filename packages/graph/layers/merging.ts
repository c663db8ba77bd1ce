// Merge layers, which combine several inputs: Add, Multiply and Concatenate.

import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { badConfig, type ConfiguredLayer, layerError, numberOf } from './layer-config.ts';
import { type LayerKind, noSettings, type Shape } from './layer-kind.ts';

/** Returns the broadcast shape of several inputs of equal rank. */
export const broadcastShape: LayerKind['outputShape'] = (layer, inputs) => {
  const [first] = inputs;
  const broadcast = first?.map((_, axis) => Math.max(...inputs.map((shape) => shape[axis] as number)));
  const fits = (shape: Shape): boolean =>
    shape.length === first?.length && shape.every((size, axis) => size === 1 || size === broadcast?.[axis]);
  if (broadcast && inputs.length > 1 && inputs.every(fits)) return broadcast;
  throw incompatibleInputs(layer, inputs, 'equal or broadcastable shapes');
};

export function incompatibleInputs(layer: ConfiguredLayer, inputs: readonly Shape[], expected: string): ThawError {
  const found = inputs.map((shape) => `[${shape}]`).join(', ');
  return layerError(layer, `found inputs ${found}; expected ${expected}`);
}

export const add: LayerKind = {
  outputShape: broadcastShape,
  run: (ops, { inputs }) => inputs.reduce((sum, input) => ops.add(sum, input)),
  keras: noSettings,
  takesList: true,
};

export const multiply: LayerKind = {
  outputShape: broadcastShape,
  run: (ops, { inputs }) => inputs.reduce((product, input) => ops.mul(product, input)),
  keras: noSettings,
  takesList: true,
};

/** Returns the concatenation axis, with the batch as axis 0: the channels, or the frames of a clip. */
function joinedAxis(layer: ConfiguredLayer, input: Shape): number {
  const axis = numberOf(layer, 'axis', -1);
  if (axis === -1 || axis === input.length) return input.length;
  if (axis === 1 && input.length === 4) return axis;
  throw badConfig(layer, 'axis', input.length === 4 ? 'the last axis, or 1 (frames)' : 'the last axis');
}

export const concatenate: LayerKind = {
  outputShape(layer, inputs) {
    const [first] = inputs;
    if (!first) throw incompatibleInputs(layer, inputs, 'one or more');
    const joined = joinedAxis(layer, first) - 1;
    const others = (shape: Shape): string => shape.filter((_, axis) => axis !== joined).join();
    if (inputs.some((shape) => shape.length !== first.length || others(shape) !== others(first))) {
      throw incompatibleInputs(layer, inputs, `shapes that differ in the ${joined === 0 ? 'first' : 'last'} axis only`);
    }
    return first.with(
      joined,
      inputs.reduce((sum, shape) => sum + (shape[joined] as number), 0),
    );
  },
  run: (ops, { layer, inputs }) => ops.concat([...inputs], joinedAxis(layer, layer.outputShape)),
  keras: (layer) => ({ axis: layer.config.axis === 1 ? 1 : -1 }),
  takesList: true,
};
