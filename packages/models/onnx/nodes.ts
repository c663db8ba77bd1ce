// Converts the operations of a traced program to ONNX nodes.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { sameSliding } from '@thaw/graph/layers/window.ts';
import {
  type ConvPoolOperation,
  isConvOrPool,
  isShapeOperation,
  type MathOperation,
  type Result,
  unaryOperators,
  type Value,
} from '../program/program.ts';
import { channelsFirst } from '../transformers/layouts.ts';
import { axisIn, depthwiseKernel, type Layout } from './channels-first.ts';
import type { GraphBuilder, NewNode } from './graph-builder.ts';
import { elementTypes } from './messages.ts';
import { type ResultInLayout, shapeNode } from './shape-nodes.ts';

/** The ONNX opset of the exported nodes. */
export const opsetVersion = 17;

/** Adds the nodes that compute an operation's result. */
export function addResult(builder: GraphBuilder, result: Result): void {
  const { operation, node } = result.producer;
  const layout = layoutOf(builder, result);
  const name = builder.add(result.name, { ...nodeOf(builder, result, layout), name: node });
  const dropsAxes = 'keepsAxes' in operation && !operation.keepsAxes;
  builder.register(result, dropsAxes ? 'last' : layout, name);
}

/** Chooses an operation's layout: the layout of its inputs, unless it requires a specific one. */
function layoutOf(builder: GraphBuilder, { shape, producer: { operation, inputs } }: Result): Layout {
  const [x] = inputs as [Value];
  const activations = inputs.filter(({ producer, type }) => producer.kind !== 'constant' && type === 'float32');
  const isChannelsFirst = activations.some(
    (input) => builder.hasLayout(input, 'first') && !builder.hasLayout(input, 'last'),
  );
  if (isConvOrPool(operation)) return 'first';
  switch (operation.kind) {
    case 'onnx':
      return operation.hasChannelsFirst ? 'first' : 'last';
    case 'matMul':
    case 'transpose':
      return 'last';
    case 'reshape':
      return isChannelsFirst && shape.length > 3 && shape.slice(-3).join() === x.shape.slice(-3).join()
        ? 'first'
        : 'last';
    case 'mean':
    case 'max': {
      const isSpatial = [x.rank - 3, x.rank - 2].every((axis) => operation.axes.includes(axis));
      return isChannelsFirst && (operation.keepsAxes || isSpatial) ? 'first' : 'last';
    }
    default:
      return isChannelsFirst && activations.every(({ rank }) => rank > 3) ? 'first' : 'last';
  }
}

function nodeOf(builder: GraphBuilder, result: Result, layout: Layout): NewNode {
  const { operation, inputs } = result.producer;
  if (isConvOrPool(operation)) return convPoolNode(builder, operation, inputs);
  if (isShapeOperation(operation)) return shapeNode(builder, operation, { result, layout });
  if (operation.kind !== 'onnx') return mathNode(builder, operation, { result, layout });
  const names = inputs.map((input, i) => (i === 0 ? builder.nameOf(input, layout) : builder.constant(input)));
  return { type: operation.type, inputs: names, attributes: operation.attributes };
}

/** Operations with a direct ONNX equivalent. */
const plainTypes = {
  ...unaryOperators,
  add: 'Add',
  sub: 'Sub',
  mul: 'Mul',
  div: 'Div',
  maximum: 'Max',
  minimum: 'Min',
} as const;

function mathNode(builder: GraphBuilder, operation: MathOperation, { result, layout }: ResultInLayout): NewNode {
  const { name, type, rank, producer } = result;
  if (operation.kind === 'matMul') return matmulNode(builder, producer.inputs, operation.isTransposed);
  const inputs = producer.inputs.map((input) => builder.nameOf(input, layout));
  switch (operation.kind) {
    case 'softmax':
      return { type: 'Softmax', inputs, attributes: { axis: axisIn(rank - 1, rank, layout) } };
    case 'leakyRelu':
      return { type: 'LeakyRelu', inputs, attributes: { alpha: { float: operation.alpha } } };
    case 'clip':
      return { type: 'Clip', inputs: [...inputs, builder.number(operation.min), builder.number(operation.max)] };
    case 'step': {
      const isAbove = builder.add(`${name}/above`, { type: 'Greater', inputs: [...inputs, builder.number(0)] });
      return { type: 'Cast', inputs: [isAbove], attributes: { to: elementTypes.float32 } };
    }
    case 'cast':
      return { type: 'Cast', inputs, attributes: { to: elementTypes[type] } };
    case 'mean':
    case 'max': {
      const from = producer.inputs[0]?.rank ?? 0;
      const axes = operation.axes.map((axis) => axisIn(axis, from, layout));
      const attributes = { axes, keepdims: Number(operation.keepsAxes) };
      return { type: operation.kind === 'mean' ? 'ReduceMean' : 'ReduceMax', inputs, attributes };
    }
    default:
      return { type: plainTypes[operation.kind], inputs };
  }
}

/** Builds a matmul. Gemm supports a transposed operand, and MatMul supports batches. */
function matmulNode(builder: GraphBuilder, inputs: readonly Value[], isTransposed: boolean): NewNode {
  const [left, right] = inputs as [Value, Value];
  const names = [left, right].map((one) => builder.nameOf(one, 'last')) as [string, string];
  if (!isTransposed) return { type: 'MatMul', inputs: names };
  if (left.rank === 2) return { type: 'Gemm', inputs: names, attributes: { transB: 1 } };
  const { producer, name, rank } = right;
  // If the operand comes from a transpose, fuse the two transposes.
  const before = producer.kind === 'operation' && producer.operation.kind === 'transpose' ? producer : null;
  const order = before?.operation.kind === 'transpose' ? before.operation.order : [...Array(rank).keys()];
  const perm = [...order.slice(0, -2), order.at(-1) as number, order.at(-2) as number];
  const from = before ? builder.nameOf(before.inputs[0] as Value, 'last') : names[1];
  const transposed = builder.add(`${name}/transposed`, { type: 'Transpose', inputs: [from], attributes: { perm } });
  return { type: 'MatMul', inputs: [names[0], transposed] };
}

/** Converts convolution and pooling to ONNX nodes, which are channels-first. */
function convPoolNode(
  builder: GraphBuilder,
  operation: ConvPoolOperation,
  [x, kernel, bias]: readonly Value[],
): NewNode {
  invariant(x !== undefined, 'a convolution or pooling has an input');
  const image = builder.nameOf(x, 'first');
  const { strides, padding, kind } = operation;
  const [dilations, size] =
    'size' in operation ? [[1, 1] as const, operation.size] : [operation.dilations, kernel?.shape.slice(0, 2) ?? []];
  const sides = size.map((length, i) => {
    const extent = (length - 1) * (dilations[i] as number) + 1;
    return padding === 'same' ? sameSliding(x.shape[i + 1] as number, extent, strides[i] as number).pad : [0, 0];
  });
  const pads = [...sides.map(([before = 0]) => before), ...sides.map(([, after = 0]) => after)];
  const attributes = { kernel_shape: size, strides, pads };
  if (kind === 'maxPool') return { type: 'MaxPool', inputs: [image], attributes };
  if (kind === 'averagePool') return { type: 'AveragePool', inputs: [image], attributes };
  invariant(kernel !== undefined, 'a convolution has a kernel');
  const isDepthwise = kind === 'convByChannel';
  const weights = builder.constant(kernel, isDepthwise ? depthwiseKernel : channelsFirst);
  const group = (x.shape[3] as number) / (isDepthwise ? 1 : (kernel.shape[2] as number));
  const inputs = [image, weights, ...(bias ? [builder.constant(bias)] : [])];
  return { type: 'Conv', inputs, attributes: { ...attributes, dilations, group } };
}
