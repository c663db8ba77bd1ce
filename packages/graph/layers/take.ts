// Gathers the entries at `indices` along `axis`, like torch.index_select. Axes are zero-based and exclude the batch
// axis, so no config can mix samples.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { badConfig, type ConfiguredLayer, indicesOf } from './layer-config.ts';
import { first, type LayerKind, onlyInput, type Shape } from './layer-kind.ts';

function axisOf(layer: ConfiguredLayer, { length }: Shape): number {
  const { axis } = layer.config;
  if (typeof axis === 'number' && Number.isInteger(axis) && axis >= 0 && axis < length) return axis;
  throw badConfig(layer, 'axis', `an axis from 0 to ${length - 1}`);
}

export const take: LayerKind = {
  outputShape(layer, inputs) {
    const input = onlyInput(layer, inputs);
    const axis = axisOf(layer, input);
    return input.with(axis, indicesOf(layer, 'indices', input[axis] as number).length);
  },
  run(ops, call) {
    const { layer } = call;
    const x = first(call);
    const axis = axisOf(layer, layer.outputShape) + 1;
    const [samples = 0, length = 0] = [x.shape[0], x.shape[axis]];
    const indices = indicesOf(layer, 'indices', length);
    const [start = 0] = indices;
    const shape = [samples, ...layer.outputShape];
    if (indices.every((index, i) => index === start + i)) {
      return ops.slice(x, shape.map(() => 0).with(axis, start), shape);
    }
    // The gradient of gather sums rows, so the gathered axis must come first.
    const rows = ops.transpose(ops.reshape(x, [-1, length, elementsOf(shape.slice(axis + 1))]), [1, 0, 2]);
    const taken = ops.gather(rows, ops.cast(ops.tensor1d([...indices]), 'int32'));
    return ops.reshape(ops.transpose(taken, [1, 0, 2]), shape);
  },
  keras: ({ config: { axis, indices } }) => ({ axis, indices }),
  isCustom: true,
  countsAxes: true,
};
