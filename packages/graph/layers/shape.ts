// Layers that change only the shape of their input: input, zero padding, cropping, flatten and reshape.

import type * as tf from '@tensorflow/tfjs-core';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { alongTime, eachFrame } from './frames.ts';
import { badConfig, type ConfiguredLayer, sidesOf } from './layer-config.ts';
import {
  type Call,
  dataFormat,
  first,
  type LayerKind,
  noSettings,
  type Ops,
  onlyInput,
  type Shape,
  spatialInput,
} from './layer-kind.ts';

export const inputLayer: LayerKind = { outputShape: inputShapeOf, run: (_, call) => first(call), keras: noSettings };

function inputShapeOf(layer: ConfiguredLayer): Shape {
  const shape = layer.config.batch_input_shape ?? layer.config.batch_shape;
  if (!Array.isArray(shape)) throw badConfig(layer, 'batch_input_shape', '[null, height, width, 3]');
  const sizes = shape.slice(1) as (number | null)[];
  if (sizes.every((size) => typeof size === 'number')) return sizes as number[];
  throw badConfig(layer, 'batch_input_shape', 'known sizes; set model.input.size');
}

/** Keras' layers ZeroPadding2D and ZeroPadding3D. */
export const zeroPadding: LayerKind = {
  outputShape(layer, inputs) {
    const { sizes, channels } = spatialInput(layer, inputs);
    const sides = sidesOf(layer, 'padding');
    return [...sizes.map((size, axis) => sides[axis]?.reduce((sum, side) => sum + side, size) as number), channels];
  },
  run(ops, call) {
    const x = first(call);
    const sides = sidesOf(call.layer, 'padding');
    const [rows, columns] = sides.slice(-2).map((pair) => [...pair]) as [[number, number], [number, number]];
    const padImages = (images: tf.Tensor4D) => ops.pad4d(images, [[0, 0], rows, columns, [0, 0]]);
    if (sides.length === 2) return padImages(x as tf.Tensor4D);
    const frames = [...(sides[0] as readonly [number, number])] as [number, number];
    const padded = Math.max(...rows, ...columns) > 0 ? eachFrame(ops, x, padImages) : x;
    if (Math.max(...frames) === 0) return padded;
    return alongTime(ops, padded, (clips) => ops.pad4d(clips, [[0, 0], frames, [0, 0], [0, 0]]));
  },
  keras: (layer) => ({ padding: sidesOf(layer, 'padding'), ...dataFormat }),
};

/** Keras' layers Cropping2D and Cropping3D. */
export const cropping: LayerKind = {
  outputShape(layer, inputs) {
    const { sizes, channels } = spatialInput(layer, inputs);
    const sides = sidesOf(layer, 'cropping');
    const kept = sizes.map((size, axis) => sides[axis]?.reduce((rest, side) => rest - side, size) as number);
    if (kept.every((size) => size > 0)) return [...kept, channels];
    throw badConfig(layer, 'cropping', `less than the input [${inputs[0]}]`);
  },
  run(ops, call) {
    const x = first(call);
    const before = sidesOf(call.layer, 'cropping').map(([side]) => side);
    return ops.slice(x, [0, ...before, 0], [x.shape[0] as number, ...call.layer.outputShape]);
  },
  keras: (layer) => ({ cropping: sidesOf(layer, 'cropping'), ...dataFormat }),
};

const toOutputShape = (ops: Ops, call: Call) =>
  ops.reshape(first(call), [first(call).shape[0] as number, ...call.layer.outputShape]);

export const flatten: LayerKind = {
  outputShape: (layer, inputs) => [elementsOf(onlyInput(layer, inputs))],
  run: toOutputShape,
  keras: () => dataFormat,
};

export const reshape: LayerKind = {
  outputShape(layer, inputs) {
    const total = elementsOf(onlyInput(layer, inputs));
    const target = layer.config.target_shape;
    if (!Array.isArray(target)) throw badConfig(layer, 'target_shape', 'a list of sizes');
    const known = elementsOf((target as number[]).filter((size) => size !== -1));
    const shape = (target as number[]).map((size) => (size === -1 ? total / known : size));
    const isWhole = shape.every((size) => Number.isInteger(size) && size >= 1);
    if (!isWhole || elementsOf(shape) !== total) throw badConfig(layer, 'target_shape', `${total} elements`);
    return shape;
  },
  run: toOutputShape,
  keras: ({ config }) => ({ target_shape: config.target_shape }),
};
