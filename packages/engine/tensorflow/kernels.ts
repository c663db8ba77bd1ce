// Maps the tfjs kernels that layers, losses and gradients need to TensorFlow operations.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Attributes } from './attributes.ts';
import type { OperationInput, TensorflowBackend } from './backend.ts';

interface Call<Inputs, Attrs> {
  readonly inputs: { readonly [Name in keyof Inputs]: tf.TensorInfo };
  readonly attrs: Attrs;
  /** Runs an operation that has one output. */
  readonly run: (type: string, inputs: readonly OperationInput[], attributes?: Attributes) => tf.TensorInfo;
}

function kernel<Inputs = { x: tf.TensorInfo }, Attrs = unknown>(
  compute: (call: Call<Inputs, Attrs>) => tf.TensorInfo,
): tf.KernelFunc {
  return ({ inputs, attrs, backend }) => {
    const run: Call<Inputs, Attrs>['run'] = (type, inputs, attributes) =>
      (backend as TensorflowBackend).operation({ type, inputs, attributes })[0] as tf.TensorInfo;
    return compute({ inputs: inputs as Call<Inputs, Attrs>['inputs'], attrs: attrs as Attrs, run });
  };
}

const integers = (values: readonly number[]) => ({ shape: [values.length], values: Int32Array.from(values) });
const integer = (value: number) => ({ shape: [], values: Int32Array.of(value) });
const number = (value: number) => ({ shape: [], values: Float32Array.of(value) });

const unary = (type: string) => kernel(({ inputs: { x }, run }) => run(type, [x]));
const binary = (type: string) => kernel<tf.BinaryInputs>(({ inputs: { a, b }, run }) => run(type, [a, b]));
const reduction = (type: string) =>
  kernel<tf.SumInputs, Partial<tf.SumAttrs & tf.MaxAttrs>>(({ inputs: { x }, attrs, run }) => {
    const axes = tf.util.parseAxisParam((attrs.axis ?? attrs.reductionIndices) as number | number[], x.shape);
    return run(type, [x, integers(axes)], { keep_dims: attrs.keepDims === true });
  });

type Pair = number | readonly number[];

/** Puts strides or sizes into the form of [batch, height, width, channels]. */
const toNhwc = (pair: Pair): number[] => (typeof pair === 'number' ? [1, pair, pair, 1] : [1, ...pair, 1]);

function window(strides: Pair, pad: unknown): Attributes {
  invariant(pad === 'same' || pad === 'valid', `padding ${pad}`);
  return { strides: toNhwc(strides), padding: pad.toUpperCase() };
}

type Pool = Pick<tf.MaxPoolAttrs, 'filterSize' | 'strides' | 'pad'>;
const pool = ({ filterSize, strides, pad }: Pool): Attributes => ({
  ...window(strides, pad),
  ksize: toNhwc(filterSize),
});

/** Attributes of a convolution. tfjs has no gradients for dilated convolutions, so gradient kernels get no rate. */
type Convolution = Pick<tf.Conv2DAttrs, 'strides' | 'pad'> & { readonly dilations?: Pair | null };
const convolution = ({ strides, pad, dilations }: Convolution): Attributes => ({
  ...window(strides, pad),
  dilations: toNhwc(dilations ?? 1),
});

/** The kernels by tfjs' names. */
const kernels: Readonly<Record<string, tf.KernelFunc>> = {
  Abs: unary('Abs'),
  Elu: unary('Elu'),
  Erf: unary('Erf'),
  Exp: unary('Exp'),
  IsNan: unary('IsNan'),
  Log: unary('Log'),
  Neg: unary('Neg'),
  OnesLike: unary('OnesLike'),
  Relu: unary('Relu'),
  Relu6: unary('Relu6'),
  Sigmoid: unary('Sigmoid'),
  Sign: unary('Sign'),
  Softplus: unary('Softplus'),
  Sqrt: unary('Sqrt'),
  Square: unary('Square'),
  Tanh: unary('Tanh'),
  ZerosLike: unary('ZerosLike'),
  Softmax: kernel<tf.SoftmaxInputs>(({ inputs: { logits }, run }) => run('Softmax', [logits])),
  EluGrad: kernel<tf.EluGradInputs>(({ inputs: { dy, y }, run }) => run('EluGrad', [dy, y])),
  LeakyRelu: kernel<tf.LeakyReluInputs, tf.LeakyReluAttrs>(({ inputs: { x }, attrs: { alpha }, run }) =>
    run('LeakyRelu', [x], { alpha: { float: alpha } }),
  ),

  Add: binary('Add'),
  Equal: binary('Equal'),
  Greater: binary('Greater'),
  GreaterEqual: binary('GreaterEqual'),
  Less: binary('Less'),
  LessEqual: binary('LessEqual'),
  LogicalAnd: binary('LogicalAnd'),
  Maximum: binary('Maximum'),
  Minimum: binary('Minimum'),
  Multiply: binary('Mul'),
  Pow: binary('Pow'),
  RealDiv: binary('RealDiv'),
  Sub: binary('Sub'),
  AddN: kernel<tf.TensorInfo[]>(({ inputs, run }) => run('AddN', [inputs])),
  Select: kernel<tf.SelectInputs>(({ inputs: { condition, t, e }, run }) => run('Select', [condition, t, e])),
  ClipByValue: kernel<tf.ClipByValueInputs, tf.ClipByValueAttrs>(({ inputs: { x }, attrs, run }) =>
    run('ClipByValue', [x, number(attrs.clipValueMin), number(attrs.clipValueMax)]),
  ),
  Step: kernel<tf.StepInputs, tf.StepAttrs>(({ inputs, attrs: { alpha } }) => {
    const x = inputs.x as tf.Tensor;
    return tf.tidy(() =>
      tf.where(tf.isNaN(x), x, tf.where(tf.greater(x, 0), tf.ones(x.shape), tf.fill(x.shape, alpha))),
    );
  }),

  Max: reduction('Max'),
  Mean: reduction('Mean'),
  Sum: reduction('Sum'),
  BatchMatMul: kernel<tf.BatchMatMulInputs, tf.BatchMatMulAttrs>(({ inputs: { a, b }, attrs, run }) => {
    const { transposeA, transposeB } = attrs;
    const isSingle = a.shape.length === 3 && a.shape[0] === 1 && b.shape.length === 3 && b.shape[0] === 1;
    if (!isSingle) return run('BatchMatMulV2', [a, b], { adj_x: transposeA, adj_y: transposeB });
    // A batch of one matrix, common in text models, uses plain MatMul, which is 1.4 to 1.6 times as fast.
    const [left, right] = [a, b].map((one) => run('Reshape', [one, integers(one.shape.slice(1))])) as [
      tf.TensorInfo,
      tf.TensorInfo,
    ];
    const product = run('MatMul', [left, right], { transpose_a: transposeA, transpose_b: transposeB });
    return run('Reshape', [product, integers([1, ...product.shape])]);
  }),
  ArgMax: kernel<tf.ArgMaxInputs, tf.ArgMaxAttrs>(({ inputs: { x }, attrs: { axis }, run }) =>
    run('ArgMax', [x, integer(axis)], { output_type: { dtype: 'int32' } }),
  ),
  GatherV2: kernel<tf.GatherV2Inputs, tf.GatherV2Attrs>(({ inputs: { x, indices }, attrs: { axis }, run }) =>
    run('GatherV2', [x, indices, integer(axis)]),
  ),
  UnsortedSegmentSum: kernel<tf.UnsortedSegmentSumInputs, tf.UnsortedSegmentSumAttrs>(
    ({ inputs: { x, segmentIds }, attrs: { numSegments }, run }) =>
      run('UnsortedSegmentSum', [x, segmentIds, integer(numSegments)]),
  ),
  OneHot: kernel<tf.OneHotInputs, tf.OneHotAttrs>(({ inputs: { indices }, attrs: { depth }, run }) =>
    run('OneHot', [indices, integer(depth), number(1), number(0)]),
  ),

  Identity: ({ inputs, backend }) => {
    const { dataId, shape, dtype } = inputs.x as tf.TensorInfo;
    (backend as TensorflowBackend).incRef(dataId);
    return { dataId, shape, dtype };
  },
  Cast: kernel<tf.CastInputs, tf.CastAttrs>(({ inputs: { x }, attrs: { dtype }, run }) =>
    run('Cast', [x], { DstT: { dtype } }),
  ),
  Fill: kernel<unknown, tf.FillAttrs>(({ attrs: { shape, value }, run }) =>
    run('Fill', [integers(shape), number(value as number)]),
  ),
  Reshape: kernel<tf.ReshapeInputs, tf.ReshapeAttrs>(({ inputs: { x }, attrs: { shape }, run }) =>
    run('Reshape', [x, integers(shape)]),
  ),
  Transpose: kernel<tf.TransposeInputs, tf.TransposeAttrs>(({ inputs: { x }, attrs: { perm }, run }) =>
    run('Transpose', [x, integers(perm)]),
  ),
  Reverse: kernel<tf.ReverseInputs, tf.ReverseAttrs>(({ inputs: { x }, attrs: { dims }, run }) =>
    run('ReverseV2', [x, integers([dims].flat())]),
  ),
  Concat: kernel<tf.TensorInfo[], tf.ConcatAttrs>(({ inputs, attrs: { axis }, run }) =>
    run('ConcatV2', [inputs, integer(axis)]),
  ),
  SplitV: ({ inputs, attrs, backend }) => {
    const x = inputs.x as tf.TensorInfo;
    const { numOrSizeSplits, axis } = attrs as unknown as tf.SplitVAttrs;
    const along = tf.util.parseAxisParam(axis, x.shape)[0] as number;
    const sizes = tf.backend_util.prepareSplitSize(x as tf.Tensor, numOrSizeSplits, along);
    return (backend as TensorflowBackend).operation({
      type: 'SplitV',
      inputs: [x, integers(sizes), integer(along)],
      attributes: { num_split: { int: sizes.length } },
      outputs: sizes.length,
    });
  },
  Slice: kernel<tf.SliceInputs, tf.SliceAttrs>(({ inputs: { x }, attrs, run }) => {
    const [begin, size] = tf.slice_util.parseSliceParams(x, attrs.begin, attrs.size) as [number[], number[]];
    return run('Slice', [x, integers(begin), integers(size)]);
  }),
  PadV2: kernel<tf.PadV2Inputs, tf.PadV2Attrs>(({ inputs: { x }, attrs: { paddings, constantValue }, run }) => {
    const pairs = { shape: [paddings.length, 2], values: Int32Array.from(paddings.flat()) };
    // PadV2 reads its value on the host. In a compiled model, it would wait for the GPU to download that constant.
    return constantValue === 0 ? run('Pad', [x, pairs]) : run('PadV2', [x, pairs, number(constantValue)]);
  }),

  Conv2D: kernel<tf.Conv2DInputs, tf.Conv2DAttrs>(({ inputs: { x, filter }, attrs, run }) =>
    run('Conv2D', [x, filter], convolution(attrs)),
  ),
  Conv2DBackpropInput: kernel<tf.Conv2DBackpropInputInputs, tf.Conv2DBackpropInputAttrs>(
    ({ inputs: { dy, filter }, attrs, run }) =>
      run('Conv2DBackpropInput', [integers(attrs.inputShape), filter, dy], convolution(attrs)),
  ),
  Conv2DBackpropFilter: kernel<tf.Conv2DBackpropFilterInputs, tf.Conv2DBackpropFilterAttrs>(
    ({ inputs: { x, dy }, attrs, run }) =>
      run('Conv2DBackpropFilter', [x, integers(attrs.filterShape), dy], convolution(attrs)),
  ),
  DepthwiseConv2dNative: kernel<tf.DepthwiseConv2dNativeInputs, tf.DepthwiseConv2dNativeAttrs>(
    ({ inputs: { x, filter }, attrs, run }) => run('DepthwiseConv2dNative', [x, filter], convolution(attrs)),
  ),
  DepthwiseConv2dNativeBackpropInput: kernel<
    tf.DepthwiseConv2dNativeBackpropInputInputs,
    tf.DepthwiseConv2dNativeBackpropInputAttrs
  >(({ inputs: { dy, filter }, attrs, run }) =>
    run('DepthwiseConv2dNativeBackpropInput', [integers(attrs.inputShape), filter, dy], convolution(attrs)),
  ),
  DepthwiseConv2dNativeBackpropFilter: kernel<
    tf.DepthwiseConv2dNativeBackpropFilterInputs,
    tf.DepthwiseConv2dNativeBackpropFilterAttrs
  >(({ inputs: { x, dy }, attrs, run }) =>
    run('DepthwiseConv2dNativeBackpropFilter', [x, integers(attrs.filterShape), dy], convolution(attrs)),
  ),
  MaxPool: kernel<tf.MaxPoolInputs, tf.MaxPoolAttrs>(({ inputs: { x }, attrs, run }) =>
    run('MaxPool', [x], pool(attrs)),
  ),
  MaxPoolGrad: kernel<tf.MaxPoolGradInputs, tf.MaxPoolGradAttrs>(({ inputs: { dy, input, output }, attrs, run }) =>
    run('MaxPoolGrad', [input, output, dy], pool(attrs)),
  ),
  AvgPool: kernel<tf.AvgPoolInputs, tf.AvgPoolAttrs>(({ inputs: { x }, attrs, run }) =>
    run('AvgPool', [x], pool(attrs)),
  ),
  AvgPoolGrad: kernel<tf.AvgPoolGradInputs, tf.AvgPoolGradAttrs>(({ inputs: { dy, input }, attrs, run }) =>
    run('AvgPoolGrad', [integers(input.shape), dy], pool(attrs)),
  ),
};

export function registerKernels(backendName: string): void {
  for (const [kernelName, kernelFunc] of Object.entries(kernels)) {
    tf.registerKernel({ kernelName, backendName, kernelFunc });
  }
}
