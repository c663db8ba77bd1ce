// Multiplies by a very large 16-bit matrix, such as an embedding table, in chunks, so it is never converted to float32
// all at once. Each chunk yields complete output columns, so no sum is split.

import type { Attributes, GraphBuilder, Node } from './graph.ts';

const usualSizes = {
  /** Maximum elements of a matrix that is converted at once: 268 MB in float32. */
  wholeFloatsMax: 2 ** 26,
  /** Approximate elements per chunk. Smaller chunks save little more memory and are slower. */
  pieceFloats: 2 ** 24,
};
/** Chunk widths are multiples of this, to fill the tiles of CPU matmul kernels. */
const columnsStep = 64;

/** Adds the chunked matmul to the graph. Returns null, and adds nothing, if the right matrix needs no chunking. */
export function productInPieces(
  graph: GraphBuilder,
  [left, right]: readonly [Node, Node],
  attributes: Attributes = {},
  sizes = usualSizes,
): Node | null {
  const axis = attributes.transpose_b === true ? 0 : 1;
  const [columns = 0, depth = 0] = [right.shape[axis], right.shape[1 - axis]];
  const widths = right.half && !left.half ? columnPieces({ columns, depth }, sizes) : [];
  if (widths.length === 0) return null;
  const products: Node[] = [];
  let first = 0;
  for (const width of widths) {
    const part = { begin: [0, 0].with(axis, first), size: right.shape.with(axis, width) };
    const piece = graph.slice(right, part, products.at(-1) ?? left);
    products.push(...graph.operation('MatMul', [left, piece], attributes));
    first += width;
  }
  if (products.length === 1) return products[0] as Node;
  return graph.operation('ConcatV2', [products, graph.constant({ shape: [], values: Int32Array.of(1) })])[0] as Node;
}

/** Returns the width of each chunk of a 16-bit matrix; empty if it is converted at once. */
export function columnPieces(
  { columns, depth }: { readonly columns: number; readonly depth: number },
  { wholeFloatsMax, pieceFloats } = usualSizes,
): number[] {
  if (columns * depth <= wholeFloatsMax) return [];
  const width = columnsStep * Math.ceil(pieceFloats / depth / columnsStep);
  return Array.from({ length: Math.ceil(columns / width) }, (_, piece) => Math.min(width, columns - piece * width));
}
