// Computes what follows from a very wide product, such as the loss over a vocabulary, for some rows after the others.
// The pieces have one shape, and are so high that each row gets the bits that the whole product would give it.

import * as tf from '@tensorflow/tfjs-core';
import type { RowByRow } from '../tensor-function.ts';
import type { TensorflowBackend } from './backend.ts';
import type { GraphBuilder } from './graph.ts';
import { columnPieces } from './product-in-pieces.ts';

/**
 * oneDNN has a kernel of its own for narrow products, which adds in another order. It takes it where 1 / rows +
 * 1 / columns reaches this limit with AVX-512, and a higher one with AVX2. So no piece may be narrow.
 */
const narrowFrom = 0.00196;
/** Pieces have a multiple of so many rows, which fill a processor's vectors without a remainder. */
const rowsStep = 16;
/** Fewest rows of a piece: with one step less every product would be narrow. */
const rowsMin = 528;
/** Products with fewer columns take little memory, and stay whole. */
const columnsMin = 2 ** 14;

export function rowsInPieces(backend: TensorflowBackend, graph: GraphBuilder): RowByRow {
  return (inputs, columns, compute) => {
    const [rows = 0, depth = 0] = (inputs[0] as tf.Tensor).shape;
    const height = pieceRows({ rows, columns, depth });
    if (height === rows) return compute(inputs);
    const results: tf.Tensor[] = [];
    for (let done = 0; done < rows; done += height) {
      // The last piece reaches back into the one before it.
      const first = Math.min(done, rows - height);
      const pieceOf = (input: tf.Tensor): tf.Tensor => {
        const part = { begin: input.shape.map(() => 0).with(0, first), size: input.shape.with(0, height) };
        const after = backend.nodeOf((results.at(-1) ?? input).dataId);
        const piece = graph.slice(backend.nodeOf(input.dataId), part, after);
        return tf.engine().makeTensorFromTensorInfo(backend.tensorOf(piece));
      };
      results.push(tf.slice(compute(inputs.map(pieceOf)), done - first));
    }
    return tf.concat(results);
  };
}

interface ProductShape {
  readonly rows: number;
  readonly columns: number;
  readonly depth: number;
}

/** How many rows each piece has: the fewest that keep the bits, with few rows computed twice. */
export function pieceRows({ rows, columns, depth }: ProductShape): number {
  if (columns < columnsMin) return rows;
  // A matrix of 16 bits is multiplied in pieces of columns, of which the last may be small.
  const width = Math.min(columns, ...columnPieces({ columns, depth }));
  for (let pieces = Math.floor(rows / (rowsMin - rowsStep)); pieces > 1; pieces--) {
    const height = Math.max(rowsMin, rowsStep * Math.ceil(rows / pieces / rowsStep));
    if (1 / height + 1 / width < narrowFrom) return height;
  }
  return rows;
}
