// A slow reference interpreter for the SavedModel operations that Thaw exports, following the tf.raw_ops documentation.

import * as tf from '@tensorflow/tfjs-core';
import { type Fields, fieldsOf, floatOf, messagesOf, numbersOf, textsOf } from './protobuf-fields.ts';
import { numbersIn, one, sharedOperations, two } from './shared-operations.ts';
import { tensorOf } from './stored-tensor.ts';

type Attributes = (name: string) => Fields;
type Operation = (inputs: readonly tf.Tensor[], attributes: Attributes) => tf.Tensor;

/** The outputs of `serving_default` by their names. Call it inside tf.tidy. */
export function runSavedModel(
  file: Uint8Array,
  inputs: ReadonlyMap<string, tf.Tensor>,
): ReadonlyMap<string, tf.Tensor> {
  const [metaGraph] = messagesOf(fieldsOf(file)(2)) as [Fields];
  const [graph] = messagesOf(metaGraph(2)) as [Fields];
  const values = new Map<string, tf.Tensor>();
  for (const node of messagesOf(graph(1))) {
    const [name = '', op = ''] = [...textsOf(node(1)), ...textsOf(node(2))];
    const attributes = attributesOf(node);
    const given = textsOf(node(3)).map((input) => {
      const value = values.get(input);
      if (!value) throw new Error(`${name} reads ${input}, which is undefined or defined later`);
      return value;
    });
    if (op === 'Placeholder') values.set(name, inputs.get(name) as tf.Tensor);
    else if (op === 'Const') values.set(name, constantOf(attributes('value')));
    else if (operations[op]) values.set(name, operations[op](given, attributes));
    else throw new Error(`found the operation ${op}; expected one that is defined here`);
  }
  const [signature] = messagesOf(messagesOf(metaGraph(5))[0]?.(2) ?? []) as [Fields];
  return new Map(
    messagesOf(signature(2)).map((entry) => {
      const [info] = messagesOf(entry(2)) as [Fields];
      const [place = ''] = textsOf(info(1));
      return [textsOf(entry(1))[0] as string, values.get(place.replace(/:0$/, '')) as tf.Tensor];
    }),
  );
}

function attributesOf(node: Fields): Attributes {
  const all = new Map(messagesOf(node(5)).map((entry) => [textsOf(entry(1))[0], messagesOf(entry(2))[0] as Fields]));
  return (name) => all.get(name) ?? (() => []);
}

function constantOf(attribute: Fields): tf.Tensor {
  const [tensor] = messagesOf(attribute(8)) as [Fields];
  const [shape] = messagesOf(tensor(2));
  const sizes = messagesOf(shape?.(2) ?? []).map((dimension) => (dimension(1)[0] as number | undefined) ?? 0);
  return tensorOf({ shape: sizes, type: tensor(1)[0], bytes: tensor(4)[0], whole: [3, 9] });
}

const isTrue = (attribute: Fields): boolean => attribute(5)[0] === 1;

/** Returns the height and width entries of a per-axis attribute, [batch, height, width, channels]. */
function ofImage(attribute: Fields): [number, number] {
  const [, height = 1, width = 1] = numbersOf(messagesOf(attribute(1))[0]?.(3) ?? []);
  return [height, width];
}

function paddingIn(attributes: Attributes): 'same' | 'valid' {
  const [padding = ''] = textsOf(attributes('padding')(2));
  if (textsOf(attributes('data_format')(2))[0] !== 'NHWC') throw new Error('expected channels last');
  return padding === 'SAME' ? 'same' : 'valid';
}

const pooled =
  (pool: typeof tf.maxPool | typeof tf.avgPool): Operation =>
  ([x], at) =>
    pool(x as tf.Tensor4D, ofImage(at('ksize')), ofImage(at('strides')), paddingIn(at));
const reduced =
  (reduce: typeof tf.mean | typeof tf.max): Operation =>
  ([x, axes], at) =>
    reduce(x as tf.Tensor, numbersIn(axes), isTrue(at('keep_dims')));

const operations: Readonly<Record<string, Operation>> = {
  ...sharedOperations,
  Conv2D: ([x, kernel], at) => {
    const groups = (x?.shape[3] as number) / (kernel?.shape[2] as number);
    const [parts = [], kernels = []] = [x, kernel].map((whole) => tf.split<tf.Tensor4D>(whole as tf.Tensor, groups, 3));
    const [strides, dilations] = [ofImage(at('strides')), ofImage(at('dilations'))];
    return tf.concat(
      parts.map((part, i) => tf.conv2d(part, kernels[i] as tf.Tensor4D, strides, paddingIn(at), 'NHWC', dilations)),
      3,
    );
  },
  DepthwiseConv2dNative: ([x, kernel], at) =>
    tf.depthwiseConv2d(x as tf.Tensor4D, kernel as tf.Tensor4D, ofImage(at('strides')), paddingIn(at)),
  MaxPool: pooled(tf.maxPool),
  AvgPool: pooled(tf.avgPool),
  Softmax: one((x) => tf.softmax(x)),
  AddV2: two(tf.add),
  RealDiv: two(tf.div),
  Maximum: two(tf.maximum),
  Minimum: two(tf.minimum),
  MatMul: ([a, b], at) => tf.matMul(a as tf.Tensor, b as tf.Tensor, false, isTrue(at('transpose_b'))),
  BatchMatMulV2: ([a, b], at) => tf.matMul(a as tf.Tensor, b as tf.Tensor, false, isTrue(at('adj_y'))),
  LeakyRelu: ([x], at) => tf.leakyRelu(x as tf.Tensor, floatOf(at('alpha')(4)[0])),
  ClipByValue: ([x, low, high]) =>
    tf.clipByValue(x as tf.Tensor, numbersIn(low)[0] as number, numbersIn(high)[0] as number),
  Cast: ([x], at) => tf.cast(x as tf.Tensor, at('DstT')(6)[0] === 1 ? 'float32' : 'int32'),
  Mean: reduced(tf.mean),
  Max: reduced(tf.max),
  Transpose: ([x, order]) => tf.transpose(x as tf.Tensor, numbersIn(order)),
  Slice: ([x, begin, size]) => tf.slice(x as tf.Tensor, numbersIn(begin), numbersIn(size)),
  ConcatV2: (parts) => tf.concat(parts.slice(0, -1), numbersIn(parts.at(-1))[0]),
  Pad([x, sides]) {
    const pairs = numbersIn(sides);
    return tf.pad(
      x as tf.Tensor,
      (x as tf.Tensor).shape.map((_, axis) => [pairs[2 * axis] as number, pairs[2 * axis + 1] as number]),
    );
  },
  GatherV2: ([x, indices, axis]) =>
    tf.gather(x as tf.Tensor, tf.cast(indices as tf.Tensor, 'int32'), numbersIn(axis)[0]),
  Fill: ([shape, value]) => tf.fill(numbersIn(shape), numbersIn(value)[0] as number),
  MatrixBandPart([x, lower, upper]) {
    const [below = 0, above = 0] = [numbersIn(lower)[0], numbersIn(upper)[0]];
    const [rows = 0, columns = 0] = (x as tf.Tensor).shape;
    const isKept = (right: number): boolean => (below < 0 || -right <= below) && (above < 0 || right <= above);
    const kept = Array.from({ length: rows * columns }, (_, i) =>
      Number(isKept((i % columns) - Math.floor(i / columns))),
    );
    return tf.mul(x as tf.Tensor, tf.tensor2d(kept, [rows, columns]));
  },
};
