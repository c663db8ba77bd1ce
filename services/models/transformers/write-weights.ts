// Converts a graph's weights to transformers names and layouts. This is the exact inverse of transformerWeights().

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Family, Tensors, TextFacts, TransformerFacts } from './family.ts';
import { channelsFirst } from './layouts.ts';
import { addPoolingBlock, hasMeanPooling } from './pooling-block.ts';
import { originName } from './tensor-names.ts';

/** Returns the tensors for the weights file. */
export function originTensors(graph: Graph, weights: Weights, facts: TransformerFacts): Weights {
  const tensors: Tensors = new Map();
  for (const { name } of graph.layers.flatMap((layer) => layer.weights)) {
    const [stored, tensor] = [originName(facts, name), weights.get(name)];
    invariant(stored !== null && tensor !== undefined, `${name} has a value, and a name in transformers`);
    tensors.set(stored, originLayout(facts.family, name, tensor));
  }
  facts.family.unfold?.(tensors, facts);
  if (hasMeanPooling(graph)) addPoolingBlock(tensors, facts as TextFacts);
  return tensors;
}

function originLayout({ hasInputsFirst }: Family, name: string, tensor: Tensor): Tensor {
  if (tensor.shape.length === 4) return channelsFirst(tensor);
  return !hasInputsFirst && name.endsWith('/kernel') ? transposed(tensor) : tensor;
}
