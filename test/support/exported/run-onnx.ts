// A slow reference interpreter for the ONNX operators that Thaw exports (github.com/onnx/onnx, docs/Operators.md).
// Images are channels-first.

import * as tf from '@tensorflow/tfjs-core';
import { type Fields, fieldsOf, floatOf, messagesOf, numbersOf, textsOf } from './protobuf-fields.ts';
import { numbersIn, one, sharedOperations, two } from './shared-operations.ts';
import { tensorOf } from './stored-tensor.ts';

type Attributes = (name: string) => { readonly numbers: readonly number[]; readonly float: number };
type Operator = (inputs: readonly tf.Tensor[], attributes: Attributes) => tf.Tensor;

/** The outputs of the file by their names. Call it inside tf.tidy. */
export function runOnnx(file: Uint8Array, inputs: ReadonlyMap<string, tf.Tensor>): ReadonlyMap<string, tf.Tensor> {
  const [graph] = messagesOf(fieldsOf(file)(7)) as [Fields];
  const values = new Map(inputs);
  for (const constant of messagesOf(graph(5))) {
    const [name = ''] = textsOf(constant(8));
    values.set(
      name,
      tensorOf({ shape: numbersOf(constant(1)), type: constant(2)[0], bytes: constant(9)[0], whole: [6, 7] }),
    );
  }
  for (const node of messagesOf(graph(1))) {
    const [type = ''] = textsOf(node(4));
    const operator = operators[type];
    if (!operator) throw new Error(`found the operator ${type}; expected one that is defined here`);
    const given = textsOf(node(1)).map((name) => {
      const value = values.get(name);
      if (!value) throw new Error(`${type} reads ${name}, which no node produces`);
      return value;
    });
    values.set(textsOf(node(2))[0] as string, operator(given, attributesOf(node)));
  }
  const outputs = messagesOf(graph(12)).map((output) => textsOf(output(1))[0] as string);
  return new Map(outputs.map((name) => [name, values.get(name) as tf.Tensor]));
}

function attributesOf(node: Fields): Attributes {
  const all = new Map(messagesOf(node(5)).map((one) => [textsOf(one(1))[0], one]));
  return (name) => {
    const found = all.get(name);
    const numbers = found ? numbersOf([...found(3), ...found(8)]) : [];
    return { numbers, float: found?.(2)[0] === undefined ? Number.NaN : floatOf(found(2)[0]) };
  };
}

/**
 * Pads height and width, slides a window of the kernel's extent, and gives images with channels last to `compute`.
 */
function sliding(
  compute: (x: tf.Tensor4D, at: Attributes, kernel?: tf.Tensor) => tf.Tensor,
  padding: number,
): Operator {
  return ([x, kernel], attributes) => {
    const [top = 0, left = 0, bottom = 0, right = 0] = attributes('pads').numbers;
    const last = tf.transpose(x as tf.Tensor, [0, 2, 3, 1]) as tf.Tensor4D;
    const padded = tf.pad4d(last, [[0, 0], [top, bottom], [left, right], [0, 0]], padding); // biome-ignore format: one pair an axis
    return tf.transpose(compute(padded, attributes, kernel), [0, 3, 1, 2]);
  };
}

function convolved(x: tf.Tensor4D, attributes: Attributes, kernel?: tf.Tensor): tf.Tensor {
  const strides = attributes('strides').numbers as [number, number];
  const dilations = attributes('dilations').numbers as [number, number];
  const [groups = 1] = attributes('group').numbers;
  const filters = tf.transpose(kernel as tf.Tensor, [2, 3, 1, 0]) as tf.Tensor4D;
  const each = (x.shape[3] as number) / groups;
  const outputs = (filters.shape[3] as number) / groups;
  const parts = Array.from({ length: groups }, (_, group) => {
    const own = tf.slice(x, [0, 0, 0, group * each], [-1, -1, -1, each]) as tf.Tensor4D;
    const its = tf.slice(filters, [0, 0, 0, group * outputs], [-1, -1, -1, outputs]) as tf.Tensor4D;
    return tf.conv2d(own, its, strides, 'valid', 'NHWC', dilations);
  });
  return tf.concat(parts, 3);
}

const pair = (attributes: Attributes, name: string): [number, number] => attributes(name).numbers as [number, number];

function sliced([x, starts, ends, axes]: readonly tf.Tensor[]): tf.Tensor {
  const { shape } = x as tf.Tensor;
  const [begin, size] = [shape.map(() => 0), [...shape]];
  for (const [i, axis] of numbersIn(axes).entries()) {
    const [from = 0, to = 0] = [numbersIn(starts)[i], numbersIn(ends)[i]];
    begin[axis] = from;
    size[axis] = Math.min(to, shape[axis] as number) - from;
  }
  return tf.slice(x as tf.Tensor, begin, size);
}

const reduced =
  (reduce: typeof tf.mean | typeof tf.max): Operator =>
  ([x], attributes) =>
    reduce(x as tf.Tensor, [...attributes('axes').numbers], attributes('keepdims').numbers[0] === 1);

const operators: Readonly<Record<string, Operator>> = {
  ...sharedOperations,
  Conv: sliding(convolved, 0),
  MaxPool: sliding((x, at) => tf.maxPool(x, pair(at, 'kernel_shape'), pair(at, 'strides'), 'valid'), -1e30),
  AveragePool: sliding((x, at) => tf.avgPool(x, pair(at, 'kernel_shape'), pair(at, 'strides'), 'valid'), 0),
  Sin: one(tf.sin),
  Cos: one(tf.cos),
  Add: two(tf.add),
  Div: two(tf.div),
  Max: two(tf.maximum),
  Min: two(tf.minimum),
  MatMul: two((a, b) => tf.matMul(a, b)),
  Gemm: ([a, b], at) => tf.matMul(a as tf.Tensor, b as tf.Tensor, false, at('transB').numbers[0] === 1),
  Softmax([x], at) {
    const { rank } = x as tf.Tensor;
    const axis = at('axis').numbers[0] ?? -1;
    // tfjs supports only the last axis.
    const order = [...Array(rank).keys()].filter((other) => other !== axis);
    const turned = tf.softmax(tf.transpose(x as tf.Tensor, [...order, axis]));
    return tf.transpose(turned, [...order.slice(0, axis), rank - 1, ...order.slice(axis).map((_, i) => axis + i)]);
  },
  LeakyRelu: ([x], at) => tf.leakyRelu(x as tf.Tensor, at('alpha').float),
  Clip: ([x, low, high]) => tf.clipByValue(x as tf.Tensor, numbersIn(low)[0] as number, numbersIn(high)[0] as number),
  Cast: ([x], at) => tf.cast(x as tf.Tensor, at('to').numbers[0] === 1 ? 'float32' : 'int32'),
  ReduceMean: reduced(tf.mean),
  ReduceMax: reduced(tf.max),
  Concat: (parts, at) => tf.concat([...parts], at('axis').numbers[0]),
  Transpose: ([x], at) => tf.transpose(x as tf.Tensor, [...at('perm').numbers]),
  Slice: sliced,
  Pad([x, pads]) {
    const { rank } = x as tf.Tensor;
    const sides = numbersIn(pads);
    return tf.pad(
      x as tf.Tensor,
      sides.slice(0, rank).map((before, axis) => [before, sides[rank + axis] as number]),
    );
  },
  Gather: ([x, indices], at) =>
    tf.gather(x as tf.Tensor, tf.cast(indices as tf.Tensor, 'int32'), at('axis').numbers[0] ?? 0),
  Expand: ([x, shape]) => tf.broadcastTo(x as tf.Tensor, numbersIn(shape)),
  Trilu([x, from], at) {
    if (at('upper').numbers[0] !== 1) throw new Error('found a lower triangle; expected an upper one');
    const [diagonal = 0] = numbersIn(from);
    const [rows = 0, columns = 0] = (x as tf.Tensor).shape;
    const kept = Array.from({ length: rows * columns }, (_, i) =>
      Number((i % columns) - Math.floor(i / columns) >= diagonal),
    );
    return tf.mul(x as tf.Tensor, tf.tensor2d(kept, [rows, columns]));
  },
};
