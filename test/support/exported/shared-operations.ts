// Operations that have the same name and meaning in ONNX and in TensorFlow, and helpers to define others.

import * as tf from '@tensorflow/tfjs-core';

type Operation = (inputs: readonly tf.Tensor[]) => tf.Tensor;

export const numbersIn = (tensor: tf.Tensor | undefined): number[] => Array.from(tensor?.dataSync() ?? []);

export function one(compute: (x: tf.Tensor) => tf.Tensor): Operation {
  return ([x]) => compute(x as tf.Tensor);
}

export function two(compute: (a: tf.Tensor, b: tf.Tensor) => tf.Tensor): Operation {
  return ([a, b]) => compute(a as tf.Tensor, b as tf.Tensor);
}

export const sharedOperations: Readonly<Record<string, Operation>> = {
  Relu: one(tf.relu),
  Sigmoid: one(tf.sigmoid),
  Tanh: one(tf.tanh),
  Elu: one(tf.elu),
  Erf: one(tf.erf),
  Abs: one(tf.abs),
  Exp: one(tf.exp),
  Log: one(tf.log),
  Softplus: one(tf.softplus),
  Sqrt: one(tf.sqrt),
  Neg: one(tf.neg),
  Identity: one((x) => x),
  Sub: two(tf.sub),
  Mul: two(tf.mul),
  Greater: two(tf.greater),
  Shape: ([x]) => tf.tensor1d((x as tf.Tensor).shape, 'int32'),
  Reshape: ([x, shape]) => tf.reshape(x as tf.Tensor, numbersIn(shape)),
};
