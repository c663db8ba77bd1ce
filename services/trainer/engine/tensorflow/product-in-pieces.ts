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

/** How many columns each piece of a matrix of 16 bits has; none where it is converted whole. */
export function columnPieces(
  { columns, depth }: { readonly columns: number; readonly depth: number },
  { wholeFloatsMax, pieceFloats } = usualSizes,
): number[] {
  if (columns * depth <= wholeFloatsMax) return [];
  const width = columnsStep * Math.ceil(pieceFloats / depth / columnsStep);
  return Array.from({ length: Math.ceil(columns / width) }, (_, piece) => Math.min(width, columns - piece * width));
}
