// Converts the tensors of a transformers weights file to the weights of its graph.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { channelsLast, transposed } from '@thaw/common/tensors/layouts.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { WeightSpec } from '@thaw/graph/layers/layer.ts';
import type { Family, Tensors, TransformerFacts } from './family.ts';
import { restoreClassifier } from './pooling-block.ts';
import { canonicalName, originName } from './tensor-names.ts';

/** A weights file in the transformers format. */
export interface OriginFile {
  readonly facts: TransformerFacts;
  /** The file's tensors, by its own names or by canonicalName(). */
  readonly tensors: ReadonlyMap<string, Tensor>;
  /** Names the file in errors. */
  readonly what: string;
}

/** Builds the weights. Throws ModelInvalid if a tensor is missing or has another shape. */
export function transformerWeights(graph: Graph, { facts, tensors, what }: OriginFile): Weights {
  const tensorsByName: Tensors = new Map([...tensors].map(([name, tensor]) => [canonicalName(facts, name), tensor]));
  if ('meanPoolingBias' in facts) restoreClassifier(tensorsByName, facts, what);
  facts.family.fold?.(tensorsByName, facts, graph);
  const specs = graph.layers.flatMap(({ weights }) => weights);
  return new Map(
    specs.map((spec) => {
      const name = originName(facts, spec.name) ?? spec.name;
      const tensor = tensorsByName.get(name);
      const converted = tensor && graphLayout(facts.family, spec, tensor);
      if (converted?.shape.join() === spec.shape.join()) return [spec.name, converted];
      const shape = converted ? `the shape [${converted.shape}]` : 'nothing';
      throw new ThawError('ModelInvalid', `${what}: ${name}: found ${shape}; expected [${spec.shape}]`);
    }),
  );
}

/** Converts a tensor to the graph's layout, in which matrices are [in, out]. */
function graphLayout({ hasInputsFirst }: Family, { name }: WeightSpec, tensor: Tensor): Tensor {
  if (tensor.shape.length >= 4) return channelsLast(tensor);
  return !hasInputsFirst && name.endsWith('/kernel') ? transposed(tensor) : tensor;
}
