// Folds frozen batch normalizations into kernels and biases that are constant during a stage. Layers are folded in
// groups: one operation can cost an engine as much time as hundreds, but folding all at once would need too much
// memory.

import * as tf from '@tensorflow/tfjs-core';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import type { Compile } from '../tensor-function.ts';
import { type Affine, affineOf, isAffine, type Values } from './affine.ts';
import type { Operation } from './execute.ts';

export interface FoldedWeights extends ReadonlyMap<Operation, Affine> {}

interface FoldOptions {
  readonly value: Values;
  readonly compile: Compile;
  /** Names of weights and statistics that change in the stage; layers with one of them are left out. */
  readonly changing?: ReadonlySet<string>;
}

/** Folds the weights. The model's own tensors may be replaced afterwards. Dispose of the result with disposeFolded. */
export function foldWeights(operations: readonly Operation[], options: FoldOptions): FoldedWeights {
  const { value, compile, changing = new Set() } = options;
  const frozen = operations.filter(({ layer, normalization }) => {
    const weights = [...layer.weights, ...(normalization?.weights ?? [])];
    return isAffine(layer) && !weights.some(({ name }) => changing.has(name));
  });
  const normalized = frozen.filter(({ normalization }) => normalization !== null);
  const computed = new Map(inGroups(normalized).flatMap((group) => [...computeAll(group, { value, compile })]));
  return new Map(
    frozen.map((operation) => {
      const found = computed.get(operation);
      if (found) return [operation, found];
      const { kernel, bias } = affineOf(operation.layer, null, value);
      return [operation, { kernel: smallest(operation, kernel), bias: bias && keepClone(bias) }];
    }),
  );
}

const keepClone = (tensor: tf.Tensor): tf.Tensor => tf.keep(tf.clone(tensor));

/** Returns the smallest equivalent kernel. It depends only on the layer and its values, so all trainers agree. */
function smallest({ layer }: Operation, kernel: tf.Tensor): tf.Tensor {
  const smaller = kindOf(layer).affine?.smaller?.({ shape: kernel.shape, data: kernel.dataSync() as Float32Array });
  return smaller ? tf.keep(tf.tensor(smaller.data, [...smaller.shape])) : keepClone(kernel);
}

/** Maximum total floats of the kernels in a group. An engine may hold several copies of them while folding. */
const groupFloatsMax = 2 ** 22;

function inGroups(operations: readonly Operation[]): Operation[][] {
  const groups: Operation[][] = [];
  let floats = Number.POSITIVE_INFINITY;
  for (const operation of operations) {
    const layerFloats = parametersOf([operation.layer]);
    if (floats + layerFloats > groupFloatsMax) groups.push([]);
    floats = floats + layerFloats > groupFloatsMax ? layerFloats : floats + layerFloats;
    groups.at(-1)?.push(operation);
  }
  return groups;
}

function computeAll(operations: readonly Operation[], { value, compile }: FoldOptions): Map<Operation, Affine> {
  if (operations.length === 0) return new Map();
  const all = compile<null>((feed) => {
    // A one-off graph compiles faster without large constants. Vectors stay constants: if they were fed, TensorFlow
    // would divide by the standard deviation differently and change the result's last bits.
    const fed: Values = (name) => (value(name).rank > 1 ? feed(() => value(name)) : value(name));
    return operations.flatMap(({ layer, normalization }) => {
      const { kernel, bias } = affineOf(layer, normalization, fed);
      return [kernel, bias as tf.Tensor]; // a folded normalization always has a bias
    });
  });
  const tensors = all.call(null);
  all.dispose();
  const folded = operations.map((operation, i): [Operation, Affine] => {
    const [kernel, bias] = tensors.slice(2 * i, 2 * i + 2) as [tf.Tensor, tf.Tensor];
    return [operation, { kernel: smallest(operation, kernel), bias: keepClone(bias) }];
  });
  tf.dispose(tensors);
  return new Map(folded);
}

export function disposeFolded(weights: FoldedWeights): void {
  for (const { kernel, bias } of weights.values()) tf.dispose(bias ? [kernel, bias] : [kernel]);
}
