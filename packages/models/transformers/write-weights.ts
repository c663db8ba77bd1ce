// Converts a graph's weights to transformers names and layouts. This is the exact inverse of transformerWeights().

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Tensors, TextFacts, TransformerFacts } from './family.ts';
import { toOriginLayout } from './layouts.ts';
import { addPoolingBlock, hasMeanPooling } from './pooling-block.ts';
import { originName } from './tensor-names.ts';

/** Returns the tensors for the weights file. */
export function originTensors(graph: Graph, weights: Weights, facts: TransformerFacts): Weights {
  const tensors: Tensors = new Map();
  for (const { name } of graph.layers.flatMap((layer) => layer.weights)) {
    const [stored, tensor] = [originName(facts, name), weights.get(name)];
    invariant(stored !== null && tensor !== undefined, `${name} has a value, and a name in transformers`);
    tensors.set(stored, name.endsWith('/kernel') ? toOriginLayout(tensor, facts.family) : tensor);
  }
  facts.family.unfold?.(tensors, facts);
  if (hasMeanPooling(graph)) addPoolingBlock(tensors, facts as TextFacts);
  return tensors;
}
