// Multiplies by a very large 16-bit matrix, such as an embedding table, in chunks, so it is never converted to float32
// all at once. Each chunk yields complete output columns, so no sum is split.

import type { Attributes } from './attributes.ts';
import type { Node, NodeBuilder } from './graph.ts';

const defaultSizes = {
  /** Maximum elements of a matrix that is converted at once: 268 MB in float32. */
  wholeFloatsMax: 2 ** 26,
  /** Approximate elements per chunk. Smaller chunks save little more memory and are slower. */
  pieceFloats: 2 ** 24,
};
/** Chunk widths are multiples of this, to fill the tiles of CPU matmul kernels. */
const columnsStep = 64;

/** Adds the chunked matmul to the graph. Returns null, and adds nothing, if the right matrix needs no chunking. */
export function chunkedMatmul(
  graph: NodeBuilder,
  [left, right]: readonly [Node, Node],
  attributes: Attributes = {},
  sizes = defaultSizes,
): Node | null {
  const axis = attributes.transpose_b === true ? 0 : 1;
  const [columns = 0, depth = 0] = [right.shape[axis], right.shape[1 - axis]];
  const widths = right.half && !left.half ? columnChunks({ columns, depth }, sizes) : [];
  if (widths.length === 0) return null;
  const results: Node[] = [];
  let first = 0;
  for (const width of widths) {
    const part = { begin: [0, 0].with(axis, first), size: right.shape.with(axis, width) };
    const chunk = graph.slice(right, part, results.at(-1) ?? left);
    results.push(...graph.operation('MatMul', [left, chunk], attributes));
    first += width;
  }
  if (results.length === 1) return results[0] as Node;
  return graph.operation('ConcatV2', [results, graph.constant({ shape: [], values: Int32Array.of(1) })])[0] as Node;
}

/** Returns the width of each chunk of a 16-bit matrix; empty if it is converted at once. */
export function columnChunks(
  { columns, depth }: { readonly columns: number; readonly depth: number },
  { wholeFloatsMax, pieceFloats } = defaultSizes,
): number[] {
  if (columns * depth <= wholeFloatsMax) return [];
  const width = columnsStep * Math.ceil(pieceFloats / depth / columnsStep);
  return Array.from({ length: Math.ceil(columns / width) }, (_, chunk) => Math.min(width, columns - chunk * width));
}
