// Computes a Dense layer and its LoRA adapter as one matmul, x (W + s A B). A compiled step converts W to bfloat16 after each
// update anyway, and adding the adapter there is cheaper than adding it to the activations. The sum is float32, so it is rounded once.

import * as tf from '@tensorflow/tfjs-core';
import { adapterKernels, adapterPaths } from '@thaw/graph/adapters/adapters.ts';
import type { Adapter, Graph } from '@thaw/graph/graph.ts';
import type { Affine, Values } from './affine.ts';

/**
 * Returns the adapters that can be merged, by their layer's path. `isInternal` is whether a layer runs and its output is
 * not needed afterward. Text models have large 16-bit weights and few tokens per batch, so merging would cost them time.
 */
export function mergeableAdapters(
  { layers, adapters = [] }: Graph,
  isInternal: (path: string) => boolean,
): Map<string, Adapter> {
  if (layers.some(({ kind }) => kind === 'Embedding')) return new Map();
  const dense = new Set(layers.filter(({ kind }) => kind === 'Dense').map(({ path }) => path));
  const mergeable = adapters.filter(
    (one) => dense.has(one.layer) && [one.layer, ...adapterPaths(one).branch].every(isInternal),
  );
  return new Map(mergeable.map((adapter) => [adapter.layer, adapter]));
}

/** The gradients of A and B pass through the narrow activations, and that of W is computed only if it is read. */
export function applyMerged(x: tf.Tensor, { kernel, bias }: Affine, adapter: Adapter, value: Values): tf.Tensor {
  const [down, up] = adapterKernels(adapter).map(value) as [tf.Tensor, tf.Tensor];
  const operands = [tf.reshape(x, [-1, x.shape.at(-1) as number]), kernel, down, tf.mul(up, adapter.scale)];
  const rows = mergedMatmul(...operands);
  const product = tf.reshape(rows, [...x.shape.slice(0, -1), -1]);
  return bias ? tf.add(product, bias) : product;
}

type Operands = [x: tf.Tensor, kernel: tf.Tensor, down: tf.Tensor, up: tf.Tensor];

const mergedMatmul = tf.customGrad((...given) => {
  const [x, kernel, down, up, save] = given as [...Operands, tf.GradSaveFunc];
  const merged = tf.add(kernel, tf.matMul(down, up));
  save([x, merged, down, up]);
  return { value: tf.matMul(x, merged), gradFunc: (dy, saved) => gradientsOf(dy, saved as Operands) };
});

function gradientsOf(dy: tf.Tensor, [x, merged, down, up]: Operands): Operands {
  return [
    tf.matMul(dy, merged, false, true),
    tf.matMul(x, dy, true),
    tf.matMul(x, tf.matMul(dy, up, false, true), true),
    tf.matMul(tf.matMul(x, down), dy, true),
  ];
}
