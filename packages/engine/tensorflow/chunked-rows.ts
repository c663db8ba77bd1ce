// Computes a very wide matmul and its consumers, such as the loss over a vocabulary, in chunks of rows, one after another.
// All chunks have the same shape. On a CPU, they have enough rows to be bitwise identical to the unchunked matmul.

import * as tf from '@tensorflow/tfjs-core';
import type { RowByRow } from '../tensor-function.ts';
import type { TensorflowBackend } from './backend.ts';
import { columnChunks } from './chunked-matmul.ts';
import type { NodeBuilder } from './graph.ts';

/**
 * oneDNN has a separate kernel for narrow matmuls, which sums in a different order. It is selected when 1 / rows + 1 /
 * columns reaches this limit with AVX-512, or a higher one with AVX2. Chunks must stay below the limit.
 */
const narrowThreshold = 0.00196;
/** Chunk heights are multiples of this, to fill the CPU's SIMD registers exactly. */
const rowsStep = 16;
/** Minimum rows per chunk: with one step fewer, every matmul would be narrow. */
const rowsMin = 528;
/** Matmuls with fewer columns use little memory and are not chunked. */
const columnsMin = 2 ** 14;

export type ChunkHeight = (shape: MatmulShape) => number;

export function chunkedRows(backend: TensorflowBackend, graph: NodeBuilder, heightOf: ChunkHeight): RowByRow {
  /** Rows of `input` that are not read before `after` is computed. */
  const sliceAfter = (input: tf.Tensor, [first, height]: readonly [number, number], after: tf.Tensor): tf.Tensor => {
    const part = { begin: input.shape.map(() => 0).with(0, first), size: input.shape.with(0, height) };
    const rest = (input.shape[0] as number) - first - height;
    const paddings = input.shape.map((_, axis): [number, number] => (axis === 0 ? [first, rest] : [0, 0]));
    return tf.customGrad(() => {
      const chunk = graph.slice(backend.nodeOf(input.dataId), part, backend.nodeOf(after.dataId));
      const value = tf.engine().makeTensorFromTensorInfo(backend.tensorOf(chunk));
      return { value, gradFunc: (dy: tf.Tensor) => tf.pad(dy, paddings) };
    })(input);
  };
  return (inputs, columns, compute) => {
    const [rows = 0, depth = 0] = (inputs[0] as tf.Tensor).shape;
    const height = heightOf({ rows, columns, depth });
    if (height === rows) return compute(inputs);
    const results: tf.Tensor[] = [];
    for (let done = 0; done < rows; done += height) {
      // The last chunk overlaps the previous one.
      const first = Math.min(done, rows - height);
      const chunks = inputs.map((input) => sliceAfter(input, [first, height], results.at(-1) ?? input));
      results.push(tf.slice(compute(chunks), done - first));
    }
    return tf.concat(results);
  };
}

interface MatmulShape {
  readonly rows: number;
  readonly columns: number;
  /** The inner dimension, which the matmul sums over. */
  readonly depth: number;
}

/** Returns the rows per chunk on a CPU: the fewest that give bitwise identical results, with little overlap. */
export function rowsPerChunk({ rows, columns, depth }: MatmulShape): number {
  if (columns < columnsMin) return rows;
  // A 16-bit matrix is also chunked by columns, and its last chunk may be narrow.
  const width = Math.min(columns, ...columnChunks({ columns, depth }));
  for (let chunks = Math.floor(rows / (rowsMin - rowsStep)); chunks > 1; chunks--) {
    const height = Math.max(rowsMin, rowsStep * Math.ceil(rows / chunks / rowsStep));
    if (1 / height + 1 / width < narrowThreshold) return height;
  }
  return rows;
}
