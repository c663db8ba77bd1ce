// Computes with matrices that lie transposed in their file. A product reads such a matrix as it lies. Any other operation
// gets it turned, which takes a copy at each run, and TensorFlow leaves that out where nothing needs it.

import type { Attributes, GraphBuilder, Node, NodeInput } from './graph.ts';

/** Adds an operation that has no need to turn such a matrix. Returns null, and adds nothing, for other operations. */
export function withoutTurning(
  graph: GraphBuilder,
  type: string,
  inputs: readonly NodeInput[],
  attributes: Attributes = {},
): Node | null {
  const [first, second] = inputs as readonly (Node | undefined)[];
  if (type === 'MatMul' && first && second?.transpose) {
    const turned = { ...attributes, transpose_b: attributes.transpose_b !== true };
    return graph.operation(type, [first, second.transpose], turned)[0] as Node;
  }
  if (type !== 'Reshape' || !first?.transpose) return null;
  // tfjs makes a batch of one of each matrix that it multiplies.
  const reshaped = graph.operation(type, inputs, attributes)[0] as Node;
  const isSame = reshaped.shape.slice(-2).join() === first.shape.slice(-2).join();
  return isSame ? { ...reshaped, transpose: first.transpose } : reshaped;
}

/**
 * Whether a product has the same bits with such a matrix as with the turned one, on a processor with these features.
 * With AVX-512 oneDNN adds in one order for both, with AVX2 it does not, and of other processors it is not known.
 */
export function keepsBitsTransposed(cpuFeatures: readonly string[]): boolean {
  return cpuFeatures.includes('avx512f');
}
