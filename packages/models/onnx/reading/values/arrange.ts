// Materializes values in the axis order and shape that a layer needs.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { Settings, Shape } from '@thaw/graph/layers/layer-kind.ts';
import { transposedConstant } from './constants.ts';
import type { ModelBuilder, NewLayer } from './model-builder.ts';
import { type Constant, isConstant, range, type SymbolicTensor, sizeOf, type Value } from './value.ts';
import { memoryOrder, runsOf, sizesAlong, viewOf } from './views.ts';

/**
 * Returns a layer that outputs the value with its axes in `order` (size-1 axes may be omitted), reshaped to `shape`.
 * Adds a Permute only if the memory order differs.
 */
export function arranged(
  net: ModelBuilder,
  x: Value,
  order: readonly number[],
  shape: Shape = sizesAlong(x, order),
): Layer {
  if (isConstant(x)) return net.add({ kind: 'Table', inputs: [net.latest()], ...tableOf(x, order, shape) });
  const runs = runsOf(x, order);
  if (runs.length <= 1) return inShape(net, x.layer, shape);
  const stored = runs.toSorted((a, b) => b.stride - a.stride);
  const sizes = stored.map(({ size }) => size);
  const splitIntoRuns = inShape(net, x.layer, sizes);
  return inShape(
    net,
    net.shared('Permute', { dims: runs.map((run) => stored.indexOf(run) + 1) }, splitIntoRuns),
    shape,
  );
}

function inShape(net: ModelBuilder, layer: Layer, shape: Shape): Layer {
  return layer.outputShape.join() === shape.join() ? layer : net.shared('Reshape', { target_shape: shape }, layer);
}

/** Wraps a constant in a layer, for an operation that is not constant-folded. */
export function toSymbolic(net: ModelBuilder, x: Value): SymbolicTensor {
  return isConstant(x) ? viewOf(arranged(net, x, range(x.shape.length)), x.shape) : x;
}

/** Finite replacement for the infinities in a mask. It masks equally well and gives no NaN when multiplied by 0. */
const hugeNumber = 1e30;

/** Returns the config and weight of a layer that stores a constant tensor in its `table` weight. */
export function tableOf(
  x: Constant,
  order: readonly number[],
  shape: Shape,
): Required<Pick<NewLayer, 'config' | 'weights'>> & Pick<NewLayer, 'names'> {
  const omittedAxes = range(x.shape.length).filter((axis) => !order.includes(axis));
  const { data } = transposedConstant(x, [...omittedAxes, ...order]);
  const table = { ...x, data: data.map((value) => Math.max(-hugeNumber, Math.min(hugeNumber, value))) };
  return {
    config: { table: shape, learns: learns(x) },
    weights: { table },
    ...(x.weight !== undefined && { names: { weights: { table: x.weight } } }),
  };
}

/**
 * Guesses whether a constant is a trainable parameter, which ONNX does not record. Stored vectors are parameters, and
 * so are stored multi-axis tensors with more than two distinct values. The others are masks.
 */
export function learns({ shape, data, weight }: Constant): boolean {
  if (weight === undefined || data.length === 1) return false;
  if (shape.includes(data.length)) return true;
  const [one] = data;
  const other = data.find((value) => value !== one);
  return data.some((value) => value !== one && value !== other);
}

/** Adds an elementwise layer, for which the axis order does not matter. */
export function addElementwise(net: ModelBuilder, x: Value, kind: string, config: Settings): SymbolicTensor {
  const from = toSymbolic(net, x);
  return { ...from, layer: net.add({ kind, config, inputs: [from.layer] }) };
}

/** Applies a layer that operates on its last axis, and may resize it, to any axis of a value. */
export function alongAxis(net: ModelBuilder, x: Value, axis: number, layer: Omit<NewLayer, 'inputs'>): SymbolicTensor {
  const from = toSymbolic(net, x);
  const order = [...memoryOrder(from).filter((other) => other !== axis), axis];
  const layerShape = from.layer.outputShape;
  // A 1 x 1 feature map keeps its spatial axes.
  const isPixel =
    order.length === 1 && layerShape.at(-1) === sizeOf(x, axis) && layerShape.at(-1) === elementsOf(layerShape);
  const keepsShape = isPixel && layer.kind !== 'Dense';
  const added = net.add({
    ...layer,
    inputs: [arranged(net, from, order, keepsShape ? layerShape : sizesAlong(x, order))],
  });
  return viewOf(added, x.shape.with(axis, added.outputShape.at(-1) as number), order);
}
