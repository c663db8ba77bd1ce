// Converts the operations of a traced program to TensorFlow nodes. Shapes, axes and sizes are always int64.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import {
  type ConvPoolOperation,
  isConvOrPool,
  isShapeOperation,
  type MathOperation,
  type Result,
  type ShapeOperation,
  unaryOperators,
  type Value,
} from '../program/program.ts';
import { constantIn, constantValue } from '../program/values.ts';
import type { GraphBuilder, NewNode } from './graph-builder.ts';

/** Adds the nodes that compute an operation's result. */
export function addResult(builder: GraphBuilder, result: Result): void {
  builder.register(result, builder.add(result.name, nodeOf(builder, result)));
}

function nodeOf(builder: GraphBuilder, result: Result): NewNode {
  const { operation, inputs } = result.producer;
  invariant(operation.kind !== 'onnx', 'ONNX nodes are recorded only for ONNX export');
  if (isConvOrPool(operation)) return convPoolNode(builder, operation, inputs);
  return isShapeOperation(operation) ? shapeNode(builder, operation, result) : mathNode(builder, operation, result);
}

const convPoolTypes = {
  conv: 'Conv2D',
  convByChannel: 'DepthwiseConv2dNative',
  maxPool: 'MaxPool',
  averagePool: 'AvgPool',
} as const;

function convPoolNode(builder: GraphBuilder, operation: ConvPoolOperation, values: readonly Value[]): NewNode {
  const toNhwc = (pair: readonly [number, number]): readonly number[] => [1, ...pair, 1];
  const { kind, strides, padding } = operation;
  const attributes = {
    T: 'float32',
    strides: toNhwc(strides),
    padding: { text: padding.toUpperCase() },
    data_format: { text: 'NHWC' },
  } as const;
  const [x, kernel] = values as [Value, Value];
  const op = convPoolTypes[kind];
  if ('size' in operation) {
    return { op, inputs: [builder.nameOf(x)], attributes: { ...attributes, ksize: toNhwc(operation.size) } };
  }
  const { dilations } = operation;
  const effectiveKernel = kind === 'conv' ? kernel : dilateKernel(kernel, dilations);
  const convAttributes = kind === 'conv' ? { ...attributes, dilations: toNhwc(dilations) } : attributes;
  return { op, inputs: [builder.nameOf(x), builder.nameOf(effectiveKernel)], attributes: convAttributes };
}

/** Operations with a direct TensorFlow equivalent. */
const plainTypes = {
  ...unaryOperators,
  softmax: 'Softmax',
  add: 'AddV2',
  sub: 'Sub',
  mul: 'Mul',
  div: 'RealDiv',
  maximum: 'Maximum',
  minimum: 'Minimum',
} as const;

function mathNode(builder: GraphBuilder, operation: MathOperation, { name, type, producer }: Result): NewNode {
  const inputs = producer.inputs.map(builder.nameOf);
  const [x] = producer.inputs as [Value];
  switch (operation.kind) {
    case 'leakyRelu':
      return { op: 'LeakyRelu', inputs, attributes: { T: 'float32', alpha: { float: operation.alpha } } };
    case 'clip': {
      const ends = [operation.min, operation.max].map(builder.number);
      return { op: 'ClipByValue', inputs: [...inputs, ...ends], attributes: { T: 'float32' } };
    }
    case 'step': {
      const above = { op: 'Greater', inputs: [...inputs, builder.number(0)], attributes: { T: 'float32' } } as const;
      return {
        op: 'Cast',
        inputs: [builder.add(`${name}/above`, above)],
        attributes: { SrcT: 'bool', DstT: 'float32' },
      };
    }
    case 'cast':
      return { op: 'Cast', inputs, attributes: { SrcT: x.type, DstT: type } };
    case 'mean':
    case 'max': {
      const attributes = { T: 'float32', Tidx: 'int64', keep_dims: operation.keepsAxes } as const;
      return { op: operation.kind === 'mean' ? 'Mean' : 'Max', inputs: [...inputs, builder.integers(operation.axes)], attributes }; // biome-ignore format: a line
    }
    case 'matMul': {
      const { isTransposed } = operation;
      if (x.rank === 2) return { op: 'MatMul', inputs, attributes: { T: 'float32', transpose_b: isTransposed } };
      return { op: 'BatchMatMulV2', inputs, attributes: { T: 'float32', adj_y: isTransposed } };
    }
    default:
      return { op: plainTypes[operation.kind], inputs, attributes: { T: 'float32' } };
  }
}

function shapeNode(builder: GraphBuilder, operation: ShapeOperation, { name, type, producer }: Result): NewNode {
  const { add, integer, integers, number } = builder;
  const inputs = producer.inputs.map(builder.nameOf);
  const [x] = producer.inputs as [Value];
  const [from = '', other = ''] = inputs;
  switch (operation.kind) {
    case 'shape':
      return { op: 'Shape', inputs, attributes: { T: x.type, out_type: 'int64' } };
    case 'reshape':
      return { op: 'Reshape', inputs, attributes: { T: type, Tshape: 'int64' } };
    case 'transpose':
      return { op: 'Transpose', inputs: [from, integers(operation.order)], attributes: { T: type, Tperm: 'int64' } };
    case 'slice': {
      const ends = [integers(operation.begin), integers(operation.size)];
      return { op: 'Slice', inputs: [from, ...ends], attributes: { T: type, Index: 'int64' } };
    }
    case 'take': {
      const rest = integers(x.shape.slice(1).map(() => -1));
      const joined = { op: 'ConcatV2', inputs: [other, rest, integer(0)], attributes: { T: 'int64', N: 2, Tidx: 'int64' } } as const; // biome-ignore format: a line
      const ends = [integers(x.shape.map(() => 0)), add(`${name}/size`, joined)];
      return { op: 'Slice', inputs: [from, ...ends], attributes: { T: type, Index: 'int64' } };
    }
    case 'concat':
      return {
        op: 'ConcatV2',
        inputs: [...inputs, integer(operation.axis)],
        attributes: { T: type, N: inputs.length, Tidx: 'int64' },
      };
    case 'pad': {
      const sides = builder.pairs(operation.sides);
      return { op: 'Pad', inputs: [from, sides], attributes: { T: type, Tpaddings: 'int64' } };
    }
    case 'gather': {
      const indices = producer.inputs[1]?.type ?? 'int64';
      const attributes = { Tparams: type, Tindices: indices, Taxis: 'int64', batch_dims: 0 } as const;
      return { op: 'GatherV2', inputs: [...inputs, integer(operation.axis)], attributes };
    }
    case 'above': {
      const joined = { op: 'ConcatV2', inputs: [from, from, integer(0)], attributes: { T: 'int64', N: 2, Tidx: 'int64' } } as const; // biome-ignore format: a line
      const value = number(operation.value);
      const all = { op: 'Fill', inputs: [add(`${name}/size`, joined), value], attributes: { T: 'float32', index_type: 'int64' } } as const; // biome-ignore format: a line
      const filled = add(`${name}/filled`, all);
      const lower = { op: 'MatrixBandPart', inputs: [filled, integer(-1), integer(0)], attributes: { T: 'float32', Tindex: 'int64' } } as const; // biome-ignore format: a line
      return { op: 'Sub', inputs: [filled, add(`${name}/lower`, lower)], attributes: { T: 'float32' } };
    }
  }
}

/**
 * Inserts zeros into a kernel [height, width, channels, multiplier], because TensorFlow's depthwise convolution does
 * not support dilation on CPUs.
 */
export function dilateKernel(kernel: Value, [dilationY, dilationX]: readonly [number, number]): Value {
  if (dilationY === 1 && dilationX === 1) return kernel;
  const [height = 0, width = 0, ...outputs] = kernel.shape;
  const valuesPerTap = elementsOf(outputs);
  const [rows, columns] = [(height - 1) * dilationY + 1, (width - 1) * dilationX + 1];
  return constantValue({ name: kernel.name, shape: [rows, columns, ...outputs] }, () => {
    const values = constantIn(kernel) ?? new Float32Array();
    const dilated = new Float32Array(rows * columns * valuesPerTap);
    for (let position = 0; position < height * width; position++) {
      const [row, column] = [Math.floor(position / width) * dilationY, (position % width) * dilationX];
      const tap = values.subarray(position * valuesPerTap, (position + 1) * valuesPerTap);
      dilated.set(tap, (row * columns + column) * valuesPerTap);
    }
    return dilated;
  });
}
