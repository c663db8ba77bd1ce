// Handles matrices that are stored transposed in their file. MatMul reads them directly through `transpose_b`. Other
// operations use a Transpose node, which costs a copy per run; TensorFlow prunes that node if it is unused.

import type { Attributes } from './attributes.ts';
import type { Node, NodeBuilder, NodeInput } from './graph.ts';

/** Adds an operation that can skip the explicit transpose. Returns null, and adds nothing, for other operations. */
export function withFusedTranspose(
  graph: NodeBuilder,
  type: string,
  inputs: readonly NodeInput[],
  attributes: Attributes = {},
): Node | null {
  const [first, second] = inputs as readonly (Node | undefined)[];
  if (type === 'MatMul' && first && second?.transpose) {
    const flipped = { ...attributes, transpose_b: attributes.transpose_b !== true };
    return graph.operation(type, [first, second.transpose], flipped)[0] as Node;
  }
  if (type !== 'Reshape' || !first?.transpose) return null;
  // tfjs reshapes every matmul operand to a batch of one.
  const reshaped = graph.operation(type, inputs, attributes)[0] as Node;
  const isSame = reshaped.shape.slice(-2).join() === first.shape.slice(-2).join();
  return isSame ? { ...reshaped, transpose: first.transpose } : reshaped;
}

/**
 * Whether `transpose_b` and an explicit transpose give bitwise identical results on a CPU with these features. oneDNN
 * sums in the same order for both with AVX-512, but not with AVX2. For other CPUs it is unknown.
 */
export function isFusedTransposeExact(cpuFeatures: readonly string[]): boolean {
  return cpuFeatures.includes('avx512f');
}
