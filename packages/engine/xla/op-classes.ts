// Classifies TensorFlow's operations for compilation. An operation that is not listed runs TensorFlow's own kernel, also
// inside a block. That is deliberate for scatters and pooling gradients, which XLA computes slowly or refuses when it must
// be deterministic, and for random numbers, which XLA draws differently.

import { convolutions } from '../tensorflow/mixed-precision.ts';
import type { TensorSpec } from '../tensorflow/tensor-memory.ts';

/**
 * - `fusable`: XLA fuses it into its reader, so computing it again is cheaper than storing its result.
 * - `reduction`: its result is small, and worth storing.
 * - `library`: a call of cuBLAS or cuDNN, whose operands and results are in memory anyway.
 */
export type OpClass = 'fusable' | 'reduction' | 'library';

const matmuls = ['MatMul', 'BatchMatMulV2'];

const typesByClass: Readonly<Record<OpClass, readonly string[]>> = {
  fusable: [
    ...['Abs', 'Erf', 'Exp', 'IsNan', 'Log', 'Neg', 'Sign', 'Sqrt', 'Square', 'Cast', 'ClipByValue'],
    ...['Elu', 'EluGrad', 'LeakyRelu', 'Relu', 'Relu6', 'Sigmoid', 'Softmax', 'Softplus', 'Tanh'],
    ...['Add', 'AddN', 'AddV2', 'Sub', 'Mul', 'RealDiv', 'Pow', 'Maximum', 'Minimum'],
    ...['Equal', 'Greater', 'GreaterEqual', 'Less', 'LessEqual', 'LogicalAnd', 'Select', 'SelectV2'],
    ...['Reshape', 'Transpose', 'ReverseV2', 'Slice', 'SplitV', 'ConcatV2', 'Pad', 'PadV2', 'GatherV2'],
    ...['Fill', 'OneHot', 'OnesLike', 'ZerosLike'],
  ],
  reduction: ['Sum', 'Mean', 'Max', 'ArgMax'],
  library: [...matmuls, ...convolutions, 'XlaCustomCallV2'],
};

const classes = new Map(
  Object.entries(typesByClass).flatMap(([name, types]) => types.map((type) => [type, name as OpClass] as const)),
);

export function classOf(type: string): OpClass | undefined {
  return classes.get(type);
}

/** A matmul with a vector gains nothing from tensor cores, and batch normalization computes its means with one. */
export function usesBfloat16(type: string, inputs: readonly TensorSpec[]): boolean {
  if (!matmuls.includes(type)) return convolutions.has(type);
  return inputs.every(({ shape }) => !shape.slice(-2).includes(1));
}
