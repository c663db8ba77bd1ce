// Converts between a cache boundary's tensors and rows. A row is all of a sample's boundary tensors, flattened and
// concatenated in boundary order.

import * as tf from '@tensorflow/tfjs-core';
import type { Graph, Partition } from '@thaw/graph/graph.ts';

/**
 * Joins the boundary's outputs into rows, [batch, boundaryFloats]; `outputs` are by layer path. Call it inside tf.tidy.
 */
export function joinBoundary({ boundary }: Partition, outputs: ReadonlyMap<string, tf.Tensor>): tf.Tensor {
  const flat = boundary.map((path) => {
    const tensor = outputs.get(path) as tf.Tensor;
    return tf.reshape(tensor, [tensor.shape[0] as number, -1]);
  });
  return flat.length === 1 ? tf.clone(flat[0] as tf.Tensor) : tf.concat(flat, 1);
}

/** Splits rows into the boundary's tensors, by layer path. */
export function splitBoundary({ layers }: Graph, { boundary }: Partition, rows: tf.Tensor2D): Map<string, tf.Tensor> {
  const shapes = new Map(layers.map(({ path, outputShape }) => [path, outputShape]));
  const batch = rows.shape[0];
  const tensors = new Map<string, tf.Tensor>();
  let column = 0;
  for (const path of boundary) {
    const shape = shapes.get(path) ?? [];
    const floats = shape.reduce((product, size) => product * size, 1);
    const flat = boundary.length === 1 ? rows : tf.slice(rows, [0, column], [batch, floats]);
    tensors.set(path, tf.reshape(flat, [batch, ...shape]));
    column += floats;
  }
  return tensors;
}
