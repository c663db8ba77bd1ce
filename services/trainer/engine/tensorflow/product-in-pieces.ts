// Multiplies by a very large matrix of 16 bits, such as the table of a vocabulary, one piece after the other, so that it
// is never whole in float32. Each piece gives some columns of the product, so no sum is divided.

import type { Attributes, GraphBuilder, Node } from './graph.ts';

const usualSizes = {
  /** Most numbers of a matrix that is converted whole: 268 MB in float32. */
  wholeFloatsMax: 2 ** 26,
  /** About so many numbers are converted at a time. Smaller pieces save little more, and take longer. */
  pieceFloats: 2 ** 24,
};
/** Pieces have a multiple of so many columns, which fill the tiles in which processors multiply. */
const columnsStep = 64;

/** Adds the product to the graph. Returns null, and adds nothing, where the right matrix needs no pieces. */
export function productInPieces(
  graph: GraphBuilder,
  [left, right]: readonly [Node, Node],
  attributes: Attributes = {},
  { wholeFloatsMax, pieceFloats } = usualSizes,
): Node | null {
  const axis = attributes.transpose_b === true ? 0 : 1;
  const [columns = 0, depth = 0] = [right.shape[axis], right.shape[1 - axis]];
  if (!right.half || left.half || columns * depth <= wholeFloatsMax) return null;
  const width = columnsStep * Math.ceil(pieceFloats / depth / columnsStep);
  const products: Node[] = [];
  for (let first = 0; first < columns; first += width) {
    const begin = [0, 0].with(axis, first);
    const size = right.shape.with(axis, Math.min(width, columns - first));
    const piece = graph.slice(right, { begin, size }, products.at(-1) ?? left);
    products.push(...graph.operation('MatMul', [left, piece], attributes));
  }
  if (products.length === 1) return products[0] as Node;
  return graph.operation('ConcatV2', [products, graph.constant({ shape: [], values: Int32Array.of(1) })])[0] as Node;
}
